package io.pekkoraft;

import static io.pekkoraft.Futures.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Starts actor systems in one process and connects them over the loopback interface, for tests that
 * run the peers of a group on separate nodes. The nodes use in-memory journals, unless the settings
 * select another journal plugin.
 */
public final class ConnectedNodes implements AutoCloseable {
  private final Map<PeerId, ActorSystem<Void>> systems = new LinkedHashMap<>();
  private final Map<PeerId, Address> addresses = new LinkedHashMap<>();
  private final String settings;
  private final ActorSystemSetup setup;

  /**
   * Starts one node for each id. The nodes run no peers yet.
   *
   * @param settings settings of all nodes, in HOCON
   */
  public ConnectedNodes(String settings, String... ids) {
    this(ActorSystemSetup.empty(), settings, ids);
  }

  /** Starts nodes whose actor systems have this setup. */
  public ConnectedNodes(ActorSystemSetup setup, String settings, String... ids) {
    this.setup = setup;
    this.settings = settings;
    for (var id : ids) {
      start(PeerId.of(id), FreePorts.next());
    }
  }

  /**
   * Starts the node on which the peer {@code id} will run, but not the peer itself.
   *
   * @param port the port of Pekko's remoting; 0 selects a free one
   */
  public ActorSystem<Void> start(PeerId id, int port) {
    var system =
        ActorSystem.<Void>create(
            Behaviors.empty(), "nodes", setup.and(BootstrapSetup.create(config(port))));
    systems.put(id, system);
    addresses.put(id, RaftNode.get(system).address());
    return system;
  }

  private Config config(int port) {
    return ConfigFactory.parseString(
            "pekko.remote.artery.canonical { hostname = 127.0.0.1, port = " + port + " }\n")
        .withFallback(ConfigFactory.parseString(settings))
        .withFallback(ConfigFactory.defaultOverrides())
        .withFallback(ConfigFactory.parseResources("pekko-raft-node.conf"))
        .withFallback(ConfigFactory.parseResources("in-memory.conf"))
        .withFallback(ConfigFactory.defaultReference())
        .resolve();
  }

  public ActorSystem<Void> system(String id) {
    return systems.get(PeerId.of(id));
  }

  public Address address(String id) {
    return addresses.get(PeerId.of(id));
  }

  public Map<PeerId, Address> addresses() {
    return Map.copyOf(addresses);
  }

  /** Terminates the actor system of a node, and waits until it has stopped. */
  public void stop(String id) throws Exception {
    var system = systems.remove(PeerId.of(id));
    system.terminate();
    await(system.getWhenTerminated());
  }

  @Override
  public void close() {
    systems.values().forEach(ActorSystem::terminate);
    systems.values().forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }
}
