package io.pekkoraft.bench.peers;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import java.io.File;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The actor system of a process, and the groups that it leads. */
final class BenchSystem {
  private static final String NAME = "bench";
  private static final String HOST = "127.0.0.1";

  private final ActorSystem<Void> system;
  private final Set<String> localLeaders = ConcurrentHashMap.newKeySet();

  private BenchSystem(ActorSystem<Void> system) {
    this.system = system;
    var listener =
        system.systemActorOf(
            Behaviors.<RaftEvent.RoleChanged>receiveMessage(changed -> {
              var peer = changed.group() + "/" + changed.peer();
              if (changed.role() == RaftStatus.Role.LEADER) {
                localLeaders.add(peer);
              } else {
                localLeaders.remove(peer);
              }
              return Behaviors.same();
            }),
            "leadership",
            Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.RoleChanged.class, listener));
  }

  /**
   * Starts a system with connections to others.
   *
   * @param settings the settings that override those of the file
   * @param file one of the library's files, such as {@code pekko-raft-node.conf}
   */
  static BenchSystem start(PeerOptions options, Map<String, ?> settings, String file) {
    var all = new HashMap<String, Object>(settings);
    all.put("pekko.remote.artery.canonical.hostname", HOST);
    all.put("pekko.remote.artery.canonical.port", options.port());
    all.put("pekko-raft.data-dir", options.directory().toString());
    return start(
        ConfigFactory.parseMap(all)
            .withFallback(benchmarkConfig(options))
            .withFallback(ConfigFactory.parseResources(file)));
  }

  /** Starts a system without connections to others. */
  static BenchSystem startAlone(PeerOptions options) {
    return start(
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", options.directory().toString()))
            .withFallback(benchmarkConfig(options))
            .withFallback(ConfigFactory.parseResources("pekko-raft-peers.conf")));
  }

  private static BenchSystem start(Config config) {
    var complete = config.withFallback(ConfigFactory.load("bench.conf")).resolve();
    return new BenchSystem(ActorSystem.create(Behaviors.empty(), NAME, complete));
  }

  /**
   * The settings from the files in the system property {@code bench.config} and from the options.
   */
  private static Config benchmarkConfig(PeerOptions options) {
    var config =
        options
            .electionTimeout()
            .map(timeout ->
                ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.election-timeout.min",
                        timeout.toMillis() + "ms",
                        "pekko-raft.election-timeout.max",
                        2 * timeout.toMillis() + "ms")))
            .orElse(ConfigFactory.empty());
    for (var name : System.getProperty("bench.config", "").split(",")) {
      if (!name.isEmpty()) {
        var file = new File(name);
        config =
            config.withFallback(
                file.isAbsolute()
                    ? ConfigFactory.parseFile(file)
                    : ConfigFactory.parseResources(name));
      }
    }
    return config;
  }

  static Address address(int port) {
    return new Address("pekko", NAME, HOST, port);
  }

  ActorSystem<Void> actorSystem() {
    return system;
  }

  /** Whether the group has its leader in this process. */
  boolean leads(String group) {
    return localLeaders.stream().anyMatch(peer -> peer.startsWith(group + "/"));
  }

  /** The number of groups that have their leader in this process. */
  int ledGroups() {
    return localLeaders.size();
  }
}
