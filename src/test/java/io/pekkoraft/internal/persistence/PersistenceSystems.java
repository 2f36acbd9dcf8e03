package io.pekkoraft.internal.persistence;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Starts actor systems as the guide does: by configuration alone. */
public final class PersistenceSystems implements AutoCloseable {
  private final Path directory;
  private final List<ActorSystem<Void>> systems = new ArrayList<>();

  public PersistenceSystems(Path directory) {
    this.directory = directory;
  }

  /** Starts a system on the data directory with the given name. */
  public ActorSystem<Void> start(String name, String settings) {
    var config =
        ConfigFactory.parseString(
                """
                include "pekko-raft-persistence"
                pekko-raft.sharding.groups = 3
                """
                    + settings)
            .withValue(
                "pekko-raft.journal.dir",
                ConfigValueFactory.fromAnyRef(directory.resolve(name).toString()));
    var system =
        ActorSystem.<Void>create(
            Behaviors.empty(),
            "app",
            config.withFallback(ConfigFactory.defaultReferenceUnresolved()).resolve());
    systems.add(system);
    return system;
  }

  public static void stop(ActorSystem<?> system) {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().orTimeout(2, TimeUnit.MINUTES).join();
  }

  @Override
  public void close() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(PersistenceSystems::stop);
  }
}
