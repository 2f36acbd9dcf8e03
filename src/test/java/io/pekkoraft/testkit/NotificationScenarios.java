package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.PublishingMachine.Post;
import io.pekkoraft.PublishingMachine.Posted;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.RaftException.SubscriptionFailed.Reason;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.pattern.StatusReply;

/**
 * Scenarios in which subscribers receive the notifications that a state machine publishes. In
 * addition to the assertions of each scenario, {@link NotificationOracle} checks every value that a
 * subscriber receives.
 */
public final class NotificationScenarios {
  private NotificationScenarios() {}

  private static Simulation simulation(long seed) {
    return Simulation.of(PublishingMachine::new).seed(seed).settings("snapshots.keep-size = 0");
  }

  /** Applies a command on all connected peers. Each post has its own id. */
  private static void post(Cluster cluster, String... texts) {
    var command = new Post(cluster.requests().size(), List.of(texts));
    cluster.replicate(command, cluster.connected().size());
  }

  static void takeSnapshot(Cluster cluster, PeerId peer) {
    var replies = new ArrayList<StatusReply<LogPosition>>();
    cluster.<StatusReply<LogPosition>>ask(peer, TakeSnapshot::new, replies::add);
    cluster.await(peer + " has a snapshot", () -> !replies.isEmpty());
    assertThat(replies.get(0).isSuccess()).isTrue();
  }

  private static void awaitTexts(
      Cluster cluster, SimulatedSubscriber<Posted> subscriber, Duration limit, String... texts) {
    cluster.await(
        "the subscriber has " + List.of(texts),
        limit,
        () -> subscriber.values().size() >= texts.length || subscriber.failure().isPresent());
    assertThat(subscriber.failure()).isEmpty();
    assertThat(subscriber.values()).extracting(Posted::text).containsExactly(texts);
  }

  private static void awaitTexts(
      Cluster cluster, SimulatedSubscriber<Posted> subscriber, String... texts) {
    awaitTexts(cluster, subscriber, Duration.ofSeconds(10), texts);
  }

  static Optional<Reason> reasonOf(SimulatedSubscriber<?> subscriber) {
    return subscriber.failure().map(failure -> ((SubscriptionFailed) failure).reason());
  }

  static void awaitFailure(Cluster cluster, SimulatedSubscriber<?> subscriber, Reason why) {
    cluster.await(
        "the subscriber fails", Duration.ofSeconds(40), () -> subscriber.failure().isPresent());
    assertThat(reasonOf(subscriber)).contains(why);
  }

  private static SimulatedSubscriber<Posted> openSubscriber(Cluster cluster) {
    cluster.awaitLeader();
    var subscriber = cluster.subscribe(Posted.class);
    cluster.await("the subscription is open", () -> subscriber.position().isPresent());
    return subscriber;
  }

  /** A follower would learn of each commit only with a heartbeat, after up to 50 ms. */
  public static void followsTheLeader(long seed) {
    simulation(seed)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          for (var successor : List.of("p3", "p2", "p1", "p2")) {
            cluster.admin().transfer(cluster.awaitLeader(), Optional.of(PeerId.of(successor)));
            cluster.runFor(Duration.ofMillis(200));
            for (var i = 0; i < 5; i++) {
              var before = subscriber.values().size();
              var post = new Post(before, List.of("text"));
              var request = cluster.propose(cluster.awaitLeader(), post);
              cluster.await("the reply", () -> request.outcome() == Request.Outcome.DONE);
              cluster.runFor(Duration.ofMillis(5));
              assertThat(subscriber.values()).as("5 ms after the reply").hasSize(before + 1);
            }
          }
        });
  }

  /** The subscriber still reaches the old leader, which gets no more commands. */
  public static void leaderIsCutOff(long seed) {
    simulation(seed)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          post(cluster, "a");
          cluster.isolate(cluster.awaitLeader());
          post(cluster, "b");
          awaitTexts(cluster, subscriber, Duration.ofSeconds(2), "a", "b");
        });
  }

  /** The subscriber can't reach the leader, and stays with a follower. */
  public static void leaderIsUnreachable(long seed) {
    simulation(seed)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          subscriber.disconnect(cluster.awaitLeader());
          post(cluster, "a");
          awaitTexts(cluster, subscriber, Duration.ofSeconds(3), "a");
          post(cluster, "b");
          awaitTexts(cluster, subscriber, Duration.ofMillis(10), "a", "b");
        });
  }

  /** A paused leader answers a poll after another peer has delivered the same values. */
  public static void lateReply(long seed) {
    simulation(seed)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          subscriber.pause();
          post(cluster, "a");
          post(cluster, "b");
          cluster.pause(cluster.awaitLeader(), Duration.ofSeconds(4));

          subscriber.resume();
          cluster.runFor(Duration.ofSeconds(5));

          awaitTexts(cluster, subscriber, "a", "b");
        });
  }

  /** All peers restart from snapshots, which lie after the last values. */
  public static void restartFromSnapshots(long seed) {
    simulation(seed)
        .run(cluster -> {
          var live = openSubscriber(cluster);
          post(cluster, "a");
          awaitTexts(cluster, live, "a");
          var afterA = live.position().orElseThrow();
          post(cluster);
          post(cluster);
          cluster.peers().forEach(peer -> takeSnapshot(cluster, peer));
          cluster.peers().forEach(cluster::restart);

          var resumed = cluster.subscribe(Posted.class, afterA);
          var behind = cluster.subscribe(Posted.class, afterA.previous());
          post(cluster, "b");

          awaitTexts(cluster, live, "a", "b");
          awaitTexts(cluster, resumed, "b");
          awaitTexts(cluster, behind, "a", "b");
        });
  }

  /** Peers that replay their logs publish the values again, under the same indexes. */
  public static void replay(long seed) {
    simulation(seed)
        .settings("max-apply-batch = 1")
        .run(cluster -> {
          var live = openSubscriber(cluster);
          post(cluster, "a");
          post(cluster, "b");
          cluster.peers().forEach(cluster::restart);
          var fromNow = cluster.subscribe(Posted.class);
          cluster.await("the subscription is open", () -> fromNow.position().isPresent());
          post(cluster, "c");

          awaitTexts(cluster, live, "a", "b", "c");
          awaitTexts(cluster, fromNow, "c");
          awaitTexts(cluster, cluster.subscribe(Posted.class, LogIndex.ZERO), "a", "b", "c");
        });
  }

  /**
   * The subscriber waits at a follower, which gets a snapshot instead of the next command. The
   * snapshot is of a peer that has discarded that command's values.
   */
  public static void snapshotUnderSubscriber(long seed) {
    simulation(seed)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          cluster.settings(leader, "notifications.buffer-size = 1");
          cluster.restart(leader);
          if (!cluster.awaitLeader().equals(leader)) {
            cluster.admin().transfer(cluster.awaitLeader(), Optional.of(leader));
          }
          var subscriber = openSubscriber(cluster);
          var follower = cluster.others(cluster.awaitLeader()).get(0);
          post(cluster, "a");
          awaitTexts(cluster, subscriber, "a");
          cluster.others(follower).forEach(subscriber::disconnect);
          cluster.isolate(follower);
          post(cluster, "b");
          post(cluster, "c");
          cluster.others(follower).forEach(peer -> takeSnapshot(cluster, peer));
          cluster.runFor(Duration.ofSeconds(6));
          cluster.heal();
          post(cluster, "d");
          assertThat(cluster.coverage().of(Coverage.Kind.SNAPSHOT)).containsKey("sent");
          cluster.runFor(Duration.ofSeconds(3));
          assertThat(subscriber.values()).as("the follower lacks b").hasSize(1);

          subscriber.reconnect();

          awaitTexts(cluster, subscriber, "a", "b", "c", "d");
        });
  }

  /** Of five peers, two have a gap, two do not answer, and only the last one has the values. */
  public static void onePeerHasTheValues(long seed) {
    simulation(seed)
        .peers(5)
        .run(cluster -> {
          post(cluster, "a");
          var peers = List.copyOf(cluster.peers());
          for (var peer : peers.subList(0, 2)) {
            cluster.settings(peer, "notifications.buffer-size = 1");
            cluster.restart(peer);
          }
          post(cluster, "b");

          var subscriber = cluster.subscribe(Posted.class, LogIndex.ZERO);
          peers.subList(2, 4).forEach(subscriber::disconnect);

          awaitTexts(cluster, subscriber, "a", "b");
        });
  }

  /** A subscriber stops reading while the buffers overflow. One peer is down, and can't say so. */
  public static void tooSlow(long seed) {
    simulation(seed)
        .settings("notifications.buffer-size = 1000")
        .run(cluster -> {
          var slow = openSubscriber(cluster);
          var fast = openSubscriber(cluster);
          slow.pause();
          for (var i = 0; i < 10; i++) {
            post(cluster, "text");
          }
          cluster.crash(cluster.others(cluster.awaitLeader()).get(0));

          slow.resume();

          awaitFailure(cluster, slow, Reason.VALUES_DISCARDED);
          assertThat(slow.values()).hasSize(1);
          assertThat(fast.values()).hasSize(10);
        });
  }

  /** Subscribers do not fail in an idle group, and get its next values at once. */
  public static void idleGroup(long seed) {
    simulation(seed)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          var atFollower = openSubscriber(cluster);
          var leader = cluster.awaitLeader();
          atFollower.disconnect(leader);
          cluster.runFor(Duration.ofSeconds(1));

          cluster.runFor(Duration.ofMinutes(1));

          post(cluster, "a");
          awaitTexts(cluster, subscriber, Duration.ofMillis(10), "a");
          awaitTexts(cluster, atFollower, "a");
        });
  }

  /** All peers are replaced, one after another. */
  public static void replacedPeers(long seed) {
    simulation(seed)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          for (var old : List.copyOf(cluster.peers())) {
            var added = PeerId.of("new-" + old);
            cluster.join(added);
            cluster.admin().changeMembership(change -> change.add(added).remove(old));
            cluster.replicate(new Post(0, List.of(old.value())), 3);
          }
          awaitTexts(cluster, subscriber, "p1", "p2", "p3");
        });
  }

  /** The last peer answers, but has no quorum. */
  public static void noQuorum(long seed) {
    simulation(seed)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          cluster.others(cluster.awaitLeader()).forEach(cluster::crash);
          cluster.runFor(Duration.ofSeconds(29));
          assertThat(subscriber.failure()).isEmpty();
          awaitFailure(cluster, subscriber, Reason.UNAVAILABLE);
        });
  }

  /** The group's log continues under another group id, so it may have lost commands. */
  public static void otherGroup(long seed) {
    simulation(seed)
        .peers(1)
        .run(cluster -> {
          var subscriber = openSubscriber(cluster);
          var peer = cluster.awaitLeader();
          cluster.crash(peer);
          cluster.forceNewGroup(peer);
          cluster.start(peer);
          awaitFailure(cluster, subscriber, Reason.OTHER_GROUP);
        });
  }

  /** A follower that lags must not conclude that an index does not exist. */
  public static void indexBeyondPeer(long seed) {
    simulation(seed)
        .run(cluster -> {
          var first = openSubscriber(cluster);
          var lagging = cluster.peers().first();
          cluster.isolate(lagging);
          post(cluster, "a");
          awaitTexts(cluster, first, "a");
          var afterA = first.position().orElseThrow();

          var resumed = cluster.subscribe(Posted.class, afterA);
          var beyond = cluster.subscribe(Posted.class, afterA.plus(100));
          post(cluster, "b");

          awaitTexts(cluster, resumed, "b");
          awaitFailure(cluster, beyond, Reason.NO_SUCH_INDEX);
        });
  }

  /** A peer refuses a further subscriber, and goes on serving the others. */
  public static void tooManySubscribers(long seed) {
    simulation(seed)
        .settings("notifications.max-subscribers = 2")
        .run(cluster -> {
          var admitted = List.of(openSubscriber(cluster), openSubscriber(cluster));
          cluster.runFor(Duration.ofMillis(100));

          var refused = cluster.subscribe(Posted.class);

          awaitFailure(cluster, refused, Reason.TOO_MANY_SUBSCRIBERS);
          post(cluster, "a");
          admitted.forEach(subscriber -> awaitTexts(cluster, subscriber, "a"));
        });
  }
}
