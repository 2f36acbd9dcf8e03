package io.pekkoraft.testkit;

import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_4_0;
import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_5_0;
import static io.pekkoraft.testkit.NotificationScenarios.awaitFailure;
import static io.pekkoraft.testkit.NotificationScenarios.takeSnapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.KeyedMachine;
import io.pekkoraft.KeyedMachine.Changed;
import io.pekkoraft.KeyedMachine.Write;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.SubscriptionFailed.Reason;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.raft.protocol.KeyPage;
import io.pekkoraft.protocol.ClientMessage.PollKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.pattern.StatusReply;

/**
 * Scenarios with subscribers that select values by key. {@link NotificationOracle} also applies.
 */
public final class WatchScenarios {
  private static final String SMALL_BUFFER = "notifications.buffer-size = 1000";

  private WatchScenarios() {}

  private static Simulation simulation(long seed) {
    return Simulation.of(KeyedMachine::new).seed(seed).settings("snapshots.keep-size = 0");
  }

  private static void write(Cluster cluster, String... keys) {
    cluster.replicate(
        new Write(cluster.requests().size(), List.of(keys)), cluster.connected().size());
  }

  private static SimulatedSubscriber<Changed> watch(Cluster cluster, Keys keys) {
    cluster.awaitLeader();
    var watcher = cluster.subscribe(Changed.class, keys);
    cluster.await("the subscription is open", () -> watcher.position().isPresent());
    cluster.runFor(Duration.ofMillis(50));
    return watcher;
  }

  private static void awaitKeys(
      Cluster cluster, SimulatedSubscriber<Changed> watcher, Duration limit, String... keys) {
    cluster.await(
        "the watcher has " + List.of(keys),
        limit,
        () -> watcher.values().size() >= keys.length || watcher.failure().isPresent());
    assertThat(watcher.failure()).isEmpty();
    assertThat(watcher.values()).extracting(Changed::key).containsExactly(keys);
  }

  private static void awaitKeys(
      Cluster cluster, SimulatedSubscriber<Changed> watcher, String... keys) {
    awaitKeys(cluster, watcher, Duration.ofSeconds(10), keys);
  }

  /** Watchers that have been idle for long get their keys at once, and no others. */
  public static void selection(long seed) {
    simulation(seed)
        .run(cluster -> {
          var exact = watch(cluster, Keys.exact("/a"));
          var outer = watch(cluster, Keys.prefix("/a"));
          var sibling = watch(cluster, Keys.prefix("/a/a"));
          var inner = watch(cluster, Keys.prefix("/a/b"));
          cluster.runFor(Duration.ofSeconds(40));

          write(cluster, "/b", "/a/b/c", "/");
          var atOnce = Duration.ofMillis(10);
          awaitKeys(cluster, outer, atOnce, "/a/b/c");
          awaitKeys(cluster, inner, atOnce, "/a/b/c");
          write(cluster, "/a", "/a/a");

          awaitKeys(cluster, exact, atOnce, "/a");
          awaitKeys(cluster, sibling, atOnce, "/a/a");
          awaitKeys(cluster, outer, atOnce, "/a/b/c", "/a", "/a/a");
        });
  }

  /** A thousand polls wait, while the writes to other keys overrun the buffer several times. */
  public static void thousandIdleWatchers(long seed) {
    simulation(seed)
        .settings(SMALL_BUFFER)
        .run(cluster -> {
          write(cluster, "/busy");
          var leader = cluster.awaitLeader();
          var status = cluster.status(leader).orElseThrow();
          var replies = new ArrayList<StatusReply<Object>>();
          for (var i = 0; i < 1000; i++) {
            var keys =
                i % 2 == 0 ? Keys.exact("/idle/" + i + "/") : Keys.prefix("/idle/" + i + "/");
            cluster.<StatusReply<Object>>ask(
                leader,
                replyTo ->
                    new PollKeys(
                        status.groupId(),
                        keys,
                        status.lastIndex(),
                        Optional.of(leader),
                        5,
                        replyTo),
                replies::add);
          }
          for (var i = 0; i < 30; i++) {
            write(cluster, "/busy/" + i, "/idle/" + i);
          }
          assertThat(replies).as("replies to writes of other keys").isEmpty();

          write(cluster, "/idle/7/x");
          assertThat(replies).as("replies to a write of one watcher's key").hasSize(1);
          assertThat(((KeyPage) replies.getFirst().getValue()).page().notifications()).hasSize(1);

          var through = ((KeyPage) replies.getFirst().getValue()).through();
          cluster.runFor(Duration.ofSeconds(5));
          assertThat(replies)
              .as("each position has advanced")
              .hasSize(1000)
              .allMatch(reply -> ((KeyPage) reply.getValue()).through().equals(through));
        });
  }

  /** An idle watcher outlives an overrun even if the peers cannot tell its key from the others. */
  public static void idleAmongManyKeys(long seed) {
    simulation(seed)
        .settings(SMALL_BUFFER)
        .run(cluster -> {
          var idle = watch(cluster, Keys.exact("/m/0500-"));
          for (var round = 0; round < 4; round++) {
            // The keys outside /m differ earlier, so those inside are merged into one range.
            write(
                cluster,
                IntStream.range(0, 1200)
                    .mapToObj(i -> i < 900 ? "/m/%04d".formatted(i) : (char) ('a' + i) + "")
                    .toArray(String[]::new));
            write(cluster, "/other");
            cluster.runFor(Duration.ofSeconds(round));
          }
          write(cluster, "/m/0500-");

          awaitKeys(cluster, idle, "/m/0500-");
        });
  }

  /** Two watchers read nothing during an overrun, which discards a value of only one of them. */
  public static void overrun(long seed) {
    simulation(seed)
        .settings(SMALL_BUFFER)
        .run(cluster -> {
          write(cluster, "/a", "/b");
          var before = cluster.status(cluster.awaitLeader()).orElseThrow().lastIndex();
          write(cluster, "/a");
          for (var i = 0; i < 20; i++) {
            write(cluster, "/busy/" + i);
          }
          write(cluster, "/a", "/b");
          restartFromSnapshots(cluster);

          var concerned = cluster.subscribe(Changed.class, Keys.prefix("/a"), before);
          var other = cluster.subscribe(Changed.class, Keys.exact("/b"), before);

          awaitKeys(cluster, other, "/b");
          awaitFailure(cluster, concerned, Reason.VALUES_DISCARDED);
          assertThat(concerned.values()).isEmpty();
        });
  }

  /** One command publishes an unserializable value, an oversized value and an ordinary one. */
  public static void lostValues(long seed) {
    simulation(seed)
        .run(cluster -> {
          cluster.tolerateUnserializableEffects();
          var unserializable = watch(cluster, Keys.prefix("/u"));
          var large = watch(cluster, Keys.exact("/l+"));
          var other = watch(cluster, Keys.prefix("/o"));
          write(cluster, "/u");
          write(cluster, "/u!", "/o", "/l+");
          cluster.await(
              "the concerned watchers fail at once",
              Duration.ofMillis(200),
              () -> unserializable.failure().isPresent() && large.failure().isPresent());
          write(cluster, "/u", "/o");
          awaitKeys(cluster, other, "/o", "/o");
          assertThat(large.failure().orElseThrow()).hasMessageContaining("the limit is 524288");

          restartFromSnapshots(cluster);
          var late = cluster.subscribe(Changed.class, Keys.prefix("/u"), LogIndex.ZERO);
          awaitFailure(cluster, late, Reason.VALUES_DISCARDED);
          assertThat(late.values()).as("the values before the loss").hasSize(1);
          assertThat(late.failure().orElseThrow()).hasMessageContaining("Unserializable");
        });
  }

  /** One command deletes more keys than fit into a notification. */
  public static void bigDelete(long seed) {
    simulation(seed)
        .run(cluster -> {
          var config = watch(cluster, Keys.prefix("/config/"));
          var onePod = watch(cluster, Keys.exact("/pods/5999"));
          var allPods = watch(cluster, Keys.prefix("/pods/"));

          write(
              cluster, IntStream.range(0, 6000).mapToObj(i -> "/pods/" + i).toArray(String[]::new));
          write(cluster, "/config/x");

          awaitKeys(cluster, config, "/config/x");
          awaitKeys(cluster, onePod, "/pods/5999");
          awaitFailure(cluster, allPods, Reason.VALUES_DISCARDED);
        });
  }

  private static void restartFromSnapshots(Cluster cluster) {
    cluster.peers().forEach(peer -> takeSnapshot(cluster, peer));
    cluster.peers().forEach(cluster::crash);
    cluster.peers().forEach(cluster::start);
    cluster.awaitLeader();
  }

  /** A watcher is away during a rolling restart, and then during a restart of all peers at once. */
  public static void restarts(long seed, Supplier<StateMachine<?>> machine) {
    Simulation.of(machine)
        .seed(seed)
        .settings("snapshots.keep-size = 0")
        .run(cluster -> {
          write(cluster, "/a/1", "/b");
          for (var peer : cluster.peers()) {
            takeSnapshot(cluster, peer);
            cluster.restart(peer);
            write(cluster, "/b");
          }
          var first = cluster.subscribe(Changed.class, Keys.prefix("/a"), LogIndex.ZERO);
          awaitKeys(cluster, first, "/a/1");
          first.crash();
          write(cluster, "/a/2");
          restartFromSnapshots(cluster);

          var after = first.position().orElseThrow();
          awaitKeys(cluster, cluster.subscribe(Changed.class, Keys.prefix("/a"), after), "/a/2");
        });
  }

  /** The buffer of a machine on disk overflows across several flushes, and all peers restart. */
  static void valuesInStore(long seed) {
    Simulation.of(KeyedMachine.OnDisk::new)
        .seed(seed)
        .settings("notifications.buffer-size = 512 KiB")
        .run(cluster -> {
          var positions = new ArrayList<LogIndex>();
          for (var i = 0; i < 12; i++) {
            positions.add(cluster.latestAcknowledged());
            var keys = new String[100];
            Arrays.fill(keys, "/filler".repeat(50));
            keys[0] = "/a/" + i;
            write(cluster, keys);
            if (i % 3 == 2) {
              restartFromSnapshots(cluster);
            }
          }
          for (var peer : cluster.peers()) {
            assertThat(cluster.disk(peer).snapshots().committed())
                .as("the snapshots hold no values")
                .allMatch(it -> it.length() < 1000);
          }

          var recent = cluster.subscribe(Changed.class, Keys.prefix("/a"), positions.get(7));
          awaitKeys(cluster, recent, "/a/7", "/a/8", "/a/9", "/a/10", "/a/11");
          var behind = cluster.subscribe(Changed.class, Keys.prefix("/a"), positions.get(3));
          awaitFailure(cluster, behind, Reason.VALUES_DISCARDED);
        });
  }

  /** Until an upgrade is finalized, snapshots hold no values, so a restart can make a gap. */
  public static void beforeFinalization(long seed) {
    simulation(seed)
        .run(cluster -> {
          var releases = cluster.network().releases();
          cluster.peers().forEach(peer -> releases.install(peer, OF_0_4_0));
          write(cluster, "/a/1");
          cluster.peers().forEach(peer -> releases.install(peer, OF_0_5_0));
          var live = watch(cluster, Keys.prefix("/a"));
          write(cluster);
          restartFromSnapshots(cluster);

          var behind = cluster.subscribe(Changed.class, Keys.prefix("/a"), LogIndex.ZERO);
          write(cluster, "/a/2");

          awaitKeys(cluster, live, "/a/2");
          awaitFailure(cluster, behind, Reason.VALUES_DISCARDED);
        });
  }
}
