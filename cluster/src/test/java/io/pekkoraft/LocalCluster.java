package io.pekkoraft;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.JoinSeedNodes;

/** Starts and stops the nodes of a Pekko Cluster without the journal in one process. */
public class LocalCluster implements AutoCloseable {
  private static final String DEFAULT_SETTINGS =
      """
      pekko {
        loglevel = WARNING
        coordinated-shutdown {
          run-by-actor-system-terminate = off
          run-by-jvm-shutdown-hook = off
          exit-jvm = off
          phases.service-unbind.timeout = 15s
        }
        actor.provider = cluster # The nodes may join in code.
        cluster {
          jmx.multi-mbeans-in-same-jvm = on
          periodic-tasks-initial-delay = 200ms
          # A shard that moves drops the commands that its entities have stashed.
          sharding.rebalance-interval = 1h
        }
      }
      pekko-raft {
        downing.trust-refused-connections = on # Otherwise each kill would cost a lease.
        election-timeout { min = 1s, max = 2s }
        leadership.disk-timeout = 10s
        node.unreachable-after = 3s
        limits-for-tests.node.shutdown-timeout = 10s
      }
      """;

  private static final String STORE_ROLE = "store";

  /** Keeps members in the cluster while a test holds the placement group without a quorum. */
  public static final String LONG_LEASE = "pekko-raft.downing.lease = 1h";

  private final Path directory;
  private String settings;
  private String include;
  private final Map<String, ActorSystem<Void>> systems = new LinkedHashMap<>();

  private final Map<String, Address> addresses = new LinkedHashMap<>();

  /**
   * @param directory contains a directory for each node
   * @param settings HOCON text that overrides the defaults in {@link #DEFAULT_SETTINGS}
   */
  public LocalCluster(Path directory, String settings) {
    this(directory, settings, "pekko-raft-cluster");
  }

  LocalCluster(Path directory, String settings, String include) {
    this.include = include;
    this.directory = directory;
    this.settings = settings;
  }

  /** Overrides settings for the nodes that start from now on. */
  public void configure(String overrides) {
    settings += "\n" + overrides;
  }

  /** Replaces the include for the nodes that start from now on. */
  public void include(String name) {
    include = name;
  }

  /** Gives n1, n2 and n3 new addresses, and configures them as the seed nodes. */
  public void configureSeedNodes() {
    var seeds = new ArrayList<String>();
    for (var id : List.of("n1", "n2", "n3")) {
      addresses.put(id, new Address("pekko", "shards", "127.0.0.1", FreePorts.next()));
      seeds.add("\"" + addresses.get(id) + "\"");
    }
    configure("pekko.cluster.seed-nodes = " + seeds);
  }

  public void startThree() {
    List.of("n1", "n2", "n3").forEach(this::start);
  }

  /** Starts a node with a store. A restarted node keeps its data directory and address. */
  public ActorSystem<Void> start(String id) {
    return start(id, directory.resolve(id));
  }

  public ActorSystem<Void> start(String id, Path data) {
    return start(id, List.of(STORE_ROLE), data);
  }

  /** Starts a node that runs entities, but has no replicas. */
  public ActorSystem<Void> startWithoutDisk(String id) {
    return start(id, List.of(), directory.resolve(id));
  }

  private ActorSystem<Void> start(String id, List<String> roles, Path data) {
    var port = addresses.containsKey(id) ? addresses.get(id).getPort().get() : FreePorts.next();
    var system =
        ActorSystem.<Void>create(Behaviors.empty(), "shards", config(id, roles, port, data));
    systems.put(id, system);
    addresses.put(id, RaftNode.get(system).address());
    if (system.settings().config().getStringList("pekko.cluster.seed-nodes").isEmpty()) {
      Cluster.get(system).manager().tell(new JoinSeedNodes(List.of(seed(id))));
    }
    return system;
  }

  /**
   * The seed node for {@code id}: another running node, or the node itself if no other one runs.
   */
  private Address seed(String id) {
    return systems.keySet().stream()
        .filter(other -> !other.equals(id))
        .map(addresses::get)
        .findFirst()
        .orElse(addresses.get(id));
  }

  private Config config(String id, List<String> roles, int port, Path data) {
    var nodeSettings =
        Map.of(
            "pekko.remote.artery.canonical.hostname",
            "127.0.0.1",
            "pekko.remote.artery.canonical.port",
            port,
            "pekko.cluster.roles",
            roles,
            "pekko-raft.placement.role",
            STORE_ROLE,
            "pekko-raft.placement.node-name",
            id,
            "pekko-raft.data-dir",
            data.toString());
    return ConfigFactory.parseMap(nodeSettings)
        .withFallback(ConfigFactory.parseString(settings))
        .withFallback(ConfigFactory.parseString(DEFAULT_SETTINGS))
        .withFallback(ConfigFactory.parseResources(include + ".conf"))
        .withFallback(ConfigFactory.systemProperties())
        .withFallback(ConfigFactory.defaultReferenceUnresolved())
        .resolve();
  }

  public ActorSystem<Void> system(String id) {
    return systems.get(id);
  }

  /** The names of the running nodes, in the order of their starts. */
  public List<String> ids() {
    return List.copyOf(systems.keySet());
  }

  public Address address(String id) {
    return addresses.get(id);
  }

  public void awaitUp(String id) throws Exception {
    var cluster = Cluster.get(system(id));
    awaitValue(() -> cluster.selfMember().status(), MemberStatus.up()::equals);
  }

  /** Stops a node abruptly, without leaving the cluster. */
  public void kill(String id) throws Exception {
    var system = systems.remove(id);
    system.terminate();
    await(system.getWhenTerminated());
  }

  /** Stops a node gracefully, with Pekko's coordinated shutdown. */
  public void stop(String id) throws Exception {
    var system = systems.remove(id);
    await(CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.actorSystemTerminateReason()));
    await(system.getWhenTerminated());
  }

  /** Waits until a node has shut itself down, with the reason that ends a downed node's process. */
  public void awaitShutdown(String id) throws Exception {
    await(system(id).getWhenTerminated());
    assertThat(CoordinatedShutdown.get(systems.remove(id)).getShutdownReason())
        .contains(CoordinatedShutdown.clusterDowningReason());
  }

  @Override
  public void close() {
    systems.values().forEach(ActorSystem::terminate);
    systems.values().forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }
}
