package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.KeyedMachine;
import io.pekkoraft.KeyedMachine.Changed;
import io.pekkoraft.KeyedMachine.Write;
import io.pekkoraft.KeyedMachine.Writes;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.PeerId;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.PublishingMachine.GetCount;
import io.pekkoraft.PublishingMachine.Post;
import io.pekkoraft.PublishingMachine.Posted;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests, on real nodes, that subscribers keep receiving a state machine's notifications when the
 * leader's node stops, and that the application actor that runs beside the leader moves to the new
 * leader. The simulation tests cover the other faults.
 */
@FullTier
class NotificationsOverNodesTest {
  private static final String SETTINGS =
      """
      pekko-raft {
        election-timeout { min = 1s, max = 2s }
        leadership.disk-timeout = 10s
        node { unreachable-after = 3s, accept-newcomers = on }
        client.timeout = 40s
        notifications.buffer-size = 2 KiB
        limits-for-tests.notifications.timeout = 80s
      }
      """;

  @AutoClose
  private final ConnectedNodes nodes = new ConnectedNodes(SETTINGS, "p1", "p2", "p3", "client");

  @Test
  @DisplayName("each peer's node has the latest local state, and another node can only watch keys")
  void keysAndLocalStates() throws Exception {
    var addresses = new TreeMap<>(nodes.addresses());
    addresses.remove(PeerId.of("client"));
    var members = new ArrayList<RaftGroup>();
    for (var id : addresses.keySet()) {
      var system = nodes.system(id.value());
      members.add(
          RaftGroup.spawn(
              system, "keys", id, addresses, KeyedMachine::new, RaftSettings.create(system)));
    }
    var system = nodes.system("client");
    var group = RaftGroup.of(system, "keys", addresses, RaftSettings.create(system));
    var client = RaftClient.start(group);
    var next = group.subscribe(Changed.class, Keys.prefix("/a/")).runWith(Sink.head(), system);

    for (var member : members) {
      var count = await(client.propose(Write.of("/b")));
      try (var local = await(member.localState(Writes.class, ReadConsistency.linearizable()))) {
        assertThat(local.state().count()).isEqualTo(count);
      }
    }
    await(client.propose(Write.of("/a", "/a/1", "/b")));

    assertThat(await(next).values()).extracting(Changed::key).containsExactly("/a/1");
    assertThatThrownBy(() -> await(group.localState(Writes.class, ReadConsistency.follower())))
        .cause()
        .isInstanceOfSatisfying(
            CommandRefused.class,
            e -> assertThat(e.reason()).isEqualTo(CommandRefused.Reason.NO_LOCAL_STATE));
  }

  @Test
  @DisplayName(
      "when the leader's node stops, a node without a peer still gets each value once, and the"
          + " leader's actor moves with a higher term")
  void leaderNodeStops() throws Exception {
    var addresses = new TreeMap<>(nodes.addresses());
    addresses.remove(PeerId.of("client"));
    var jobs = new ConcurrentSkipListMap<Term, PeerId>();
    var running = new TreeMap<PeerId, RaftGroup>();
    for (var id : addresses.keySet()) {
      var system = nodes.system(id.value());
      var settings = RaftSettings.create(system);
      running.put(
          id, RaftGroup.spawn(system, "news", id, addresses, PublishingMachine::new, settings));
      running
          .get(id)
          .spawnWhileLeader(
              "job",
              term -> {
                jobs.put(term, id);
                return Behaviors.receive(Void.class)
                    .onSignal(
                        PostStop.class,
                        stopped -> {
                          jobs.remove(term);
                          return Behaviors.same();
                        })
                    .build();
              });
    }
    var system = nodes.system("client");
    var group = RaftGroup.of(system, "news", addresses, RaftSettings.create(system));
    var client = RaftClient.start(group);
    await(client.propose(Post.of("before")));
    var received = new CopyOnWriteArrayList<List<Posted>>();
    var start = await(group.readWithIndex(new GetCount()));
    var stream =
        group
            .subscribe(Posted.class, start.index())
            .map(Notification::values)
            .take(2)
            .runForeach(received::add, system);

    await(client.propose(Post.of("a", "b")));
    awaitUntil(() -> received.size() == 1 && jobs.size() == 1);
    var first = jobs.firstEntry();
    nodes.stop(first.getValue().value());
    running.remove(first.getValue());
    await(client.propose(Post.of("c")));
    await(stream);

    assertThat(start.result()).isEqualTo(1);
    assertThat(received)
        .containsExactly(List.of(new Posted("a"), new Posted("b")), List.of(new Posted("c")));
    awaitUntil(() -> jobs.size() == 1 && jobs.firstKey().isNewerThan(first.getKey()));

    await(client.propose(Post.of("x".repeat(3000))));
    // A follower keeps the earlier values until it has applied the large one, too.
    for (var peer : running.values()) {
      await(peer.localState(PublishingMachine.Count.class, ReadConsistency.linearizable()));
    }
    var tooLate = group.subscribe(Posted.class, LogIndex.ZERO).runWith(Sink.head(), system);
    assertThatThrownBy(() -> await(tooLate))
        .cause()
        .isInstanceOfSatisfying(
            SubscriptionFailed.class,
            e -> assertThat(e.reason()).isEqualTo(SubscriptionFailed.Reason.VALUES_DISCARDED));
  }
}
