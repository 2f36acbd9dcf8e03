package io.pekkoraft;

import static io.pekkoraft.Futures.await;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Starts nodes on the loopback interface, each with a data directory that survives a restart. A
 * node whose address has the protocol {@code raft} runs without remoting.
 */
public final class OnePortNodes implements AutoCloseable {
  private final Map<String, ActorSystem<Void>> systems = new LinkedHashMap<>();
  private final Path directory;
  private final String settings;

  /** The settings apply to all nodes. */
  public OnePortNodes(Path directory, String settings) {
    this.directory = directory;
    this.settings = settings;
  }

  public static Address freeAddress() {
    return new Address("raft", "nodes", "127.0.0.1", FreePorts.next());
  }

  public static Map<PeerId, Address> freeAddresses(String... ids) {
    var nodes = new TreeMap<PeerId, Address>();
    PeerId.setOf(ids).forEach(id -> nodes.put(id, freeAddress()));
    return nodes;
  }

  public ActorSystem<Void> start(String name, Address address, String ownSettings) {
    var isOnePort = address.protocol().equals("raft");
    var section = isOnePort ? "pekko-raft.node.tcp" : "pekko.remote.artery.canonical";
    var values =
        Map.<String, Object>of(
            section + ".hostname",
            address.host().get(),
            section + ".port",
            address.port().get(),
            "pekko-raft.data-dir",
            directory.resolve(name).toString());
    var config =
        ConfigFactory.parseString(ownSettings)
            .withFallback(ConfigFactory.parseMap(values))
            .withFallback(ConfigFactory.parseString(settings))
            .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
            .withFallback(
                ConfigFactory.parseResources(
                    isOnePort ? "pekko-raft-tcp.conf" : "pekko-raft-node.conf"))
            .withFallback(ConfigFactory.defaultReference())
            .resolve();
    var system = ActorSystem.<Void>create(Behaviors.empty(), "nodes", config);
    systems.put(name, system);
    return system;
  }

  public ActorSystem<Void> system(String name) {
    return systems.get(name);
  }

  public void stop(String name) throws Exception {
    var system = systems.remove(name);
    system.terminate();
    await(system.getWhenTerminated());
  }

  @Override
  public void close() {
    systems.values().forEach(ActorSystem::terminate);
    systems.values().forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }
}
