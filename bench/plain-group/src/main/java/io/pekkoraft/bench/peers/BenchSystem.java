package io.pekkoraft.bench.peers;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.bench.load.Workload.Caller;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** An actor system with its groups, and the groups that it leads. */
final class BenchSystem {
  private static final String NAME = "bench";
  private static final String HOST = "127.0.0.1";
  private static final String WITHOUT_REMOTING = "pekko-raft-tcp.conf";

  /** Whether a client with remoting takes part, which the nodes must accept as a newcomer. */
  private static final boolean HAS_CLIENT = Boolean.getBoolean("bench.client");

  /** Release 0.4.0 always needs remoting. */
  private static final boolean HAS_REMOTING =
      HAS_CLIENT || ClassLoader.getSystemResource(WITHOUT_REMOTING) == null;

  /** The distance from the port of remoting to that of Raft. */
  private static final int PORT_OFFSET = HAS_REMOTING ? 1 : 0;

  private final PeerOptions options;
  private final ActorSystem<Void> system;
  private final Map<String, RaftGroup> groups = new HashMap<>();
  private final Set<String> localLeaders = ConcurrentHashMap.newKeySet();

  private BenchSystem(PeerOptions options, Config config) {
    this.options = options;
    // System properties override the settings. The demo's application.conf must not apply.
    var complete =
        ConfigFactory.load(config.withFallback(ConfigFactory.parseResources("bench.conf")));
    this.system = ActorSystem.create(Behaviors.empty(), NAME, complete);
  }

  /** Starts the system of an outside client, which has the default settings. */
  static BenchSystem outside(PeerOptions options) {
    return new BenchSystem(options, ConfigFactory.empty());
  }

  /** Starts a node, with the resource in the system property {@code bench.config}, if any. */
  static BenchSystem node(PeerOptions options) {
    var settings = new HashMap<String, Object>();
    var listener = HAS_REMOTING ? "pekko.remote.artery.canonical" : "pekko-raft.node.tcp";
    settings.put(listener + ".hostname", HOST);
    settings.put(listener + ".port", options.port());
    if (HAS_REMOTING) {
      settings.put("pekko-raft.node.tcp.port-offset", PORT_OFFSET);
    }
    settings.put("pekko-raft.node.accept-newcomers", HAS_CLIENT);
    settings.put("pekko-raft.data-dir", options.directory().resolve("data").toString());
    options
        .electionTimeout()
        .ifPresent(timeout -> {
          settings.put("pekko-raft.election-timeout.min", timeout.toMillis() + "ms");
          settings.put("pekko-raft.election-timeout.max", 2 * timeout.toMillis() + "ms");
        });
    var config = ConfigFactory.parseMap(settings);
    var include = HAS_REMOTING ? "pekko-raft-node.conf" : WITHOUT_REMOTING;
    for (var resource : new String[] {System.getProperty("bench.config"), include}) {
      if (resource != null) {
        config = config.withFallback(ConfigFactory.parseResources(resource));
      }
    }
    var node = new BenchSystem(options, config);
    node.followLeadership();
    return node;
  }

  private void followLeadership() {
    var listener =
        system.systemActorOf(
            Behaviors.<RaftEvent.RoleChanged>receive((_, changed) -> {
              if (changed.role() == RaftStatus.Role.LEADER) {
                localLeaders.add(changed.group());
              } else {
                localLeaders.remove(changed.group());
              }
              return Behaviors.same();
            }),
            "leadership",
            Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.RoleChanged.class, listener));
  }

  /** Spawns this node's peer of the group if necessary, and returns whether that peer leads. */
  boolean leads(String group, Supplier<StateMachine<?>> machine) {
    if (!groups.containsKey(group)) {
      var self = PeerId.of("p" + options.number());
      var settings = RaftSettings.create(system);
      groups.put(group, RaftGroup.spawn(system, group, self, nodes(), machine, settings));
    }
    return localLeaders.contains(group);
  }

  GroupCaller newCaller(String group, Caller caller) {
    return switch (caller) {
      case LEADER, FOLLOWER, CLIENT -> new GroupCaller.ByGroup(system, group(group));
      case SESSION -> new GroupCaller.ByClient(system, RaftClient.start(group(group)));
      case ACTOR -> GroupCaller.ByActor.spawn(system, group(group), "caller-of-" + group);
      case OUTSIDE -> {
        var addresses =
            options.numbers().stream().map(peer -> HOST + ":" + (options.port(peer) + PORT_OFFSET));
        yield new GroupCaller.ByClient(
            system, RaftClient.connect(system, group, addresses.toList()));
      }
    };
  }

  private RaftGroup group(String name) {
    return groups.computeIfAbsent(
        name, _ -> RaftGroup.of(system, name, nodes(), RaftSettings.create(system)));
  }

  private Map<PeerId, Address> nodes() {
    var nodes = new HashMap<PeerId, Address>();
    for (var peer : options.numbers()) {
      var address = new Address(HAS_REMOTING ? "pekko" : "raft", NAME, HOST, options.port(peer));
      nodes.put(PeerId.of("p" + peer), address);
    }
    return nodes;
  }
}
