package io.pekkoraft;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Starts actor systems that use the library's persistence plugins, and terminates them when it is
 * closed. As in the user guide, the systems are set up by configuration alone. Each system has a
 * data directory below the directory that the test provides.
 */
public final class PersistenceSystems implements AutoCloseable {
  private final Path directory;
  private final ActorSystemSetup setup;
  private final String defaults;
  private final Map<String, Integer> ports = new LinkedHashMap<>();
  private final List<ActorSystem<Void>> systems = new ArrayList<>();

  public PersistenceSystems(Path directory) {
    this(directory, ActorSystemSetup.empty());
  }

  /** For a test that needs this number of groups. */
  public PersistenceSystems(Path directory, int groups) {
    this(directory, ActorSystemSetup.empty(), TestMatrix.GROUPS + " = " + groups + "\n");
  }

  public PersistenceSystems(Path directory, ActorSystemSetup setup) {
    this(directory, setup, "");
  }

  private PersistenceSystems(Path directory, ActorSystemSetup setup, String defaults) {
    this.defaults = defaults;
    this.directory = directory;
    this.setup = setup;
  }

  /** Starts a system on the data directory with the given name. */
  public ActorSystem<Void> start(String name, String settings) {
    var config =
        ConfigFactory.parseString(
                """
                include "pekko-raft-persistence"
                """
                    + defaults
                    + settings)
            .withValue(
                "pekko-raft.data-dir",
                ConfigValueFactory.fromAnyRef(directory.resolve(name).toString()));
    var system =
        ActorSystem.<Void>create(
            Behaviors.empty(),
            "app",
            setup.and(
                BootstrapSetup.create(
                    config
                        .withFallback(ConfigFactory.systemProperties())
                        .withFallback(ConfigFactory.defaultReferenceUnresolved())
                        .resolve())));
    systems.add(system);
    return system;
  }

  /** Starts a node of a cluster whose seed nodes are n1 and n2. The role "store" has replicas. */
  public ActorSystem<Void> startNode(String name, String role, String settings) {
    return start(
        name,
        """
        include "pekko-raft"
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %s }
        pekko.cluster { roles = [%s], seed-nodes = %s, jmx.enabled = off }
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        pekko.coordinated-shutdown.phases.cluster-exiting.timeout = 60s
        pekko-raft.placement { role = store, node-name = %s }
        pekko-raft.downing.trust-refused-connections = on # Otherwise each kill would cost a lease.
        pekko-raft.node.unreachable-after = 3s
        pekko-raft.election-timeout { min = 1s, max = 2s }
        """
                .formatted(
                    port(name),
                    role,
                    Stream.of("n1", "n2")
                        .map(seed -> "\"pekko://app@127.0.0.1:" + port(seed) + "\"")
                        .toList(),
                    name)
            + settings);
  }

  private int port(String name) {
    return ports.computeIfAbsent(name, absent -> FreePorts.next());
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
