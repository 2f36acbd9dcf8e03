package io.pekkoraft;

import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Starts actor systems for outside clients, which have no include, no remoting and no port. */
public final class OutsideClients implements AutoCloseable {
  private final List<ActorSystem<Void>> systems = new ArrayList<>();

  public ActorSystem<Void> start(String settings) {
    var config =
        ConfigFactory.parseString(settings)
            .withFallback(ConfigFactory.parseString("pekko-raft.client.timeout = 60s"))
            .withFallback(ConfigFactory.defaultReference())
            .resolve();
    systems.add(ActorSystem.create(Behaviors.empty(), "outside", config));
    return systems.getLast();
  }

  /** Returns the address of a node's Raft port, as a list of seeds. */
  public static List<String> seed(Address node) {
    var offset = node.protocol().equals("raft") ? 0 : 50;
    return List.of(node.getHost().orElseThrow() + ":" + (node.getPort().orElseThrow() + offset));
  }

  @Override
  public void close() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }
}
