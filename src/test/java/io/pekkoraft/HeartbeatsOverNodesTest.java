package io.pekkoraft;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.internal.group.MessageListeners;
import io.pekkoraft.internal.raft.protocol.PeerMessage;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.transport.node.NodeTraffic;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.settings.RaftSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class HeartbeatsOverNodesTest {
  private static final int GROUPS = 30;

  /** In each heartbeat interval, each leader sends two heartbeats and gets two replies. */
  private static final int MESSAGES_PER_INTERVAL = 4 * GROUPS;

  private static final List<String> IDS = List.of("p1", "p2", "p3");
  private static final String SETTINGS =
      """
      pekko-raft {
        election-timeout { min = 2s, max = 3s }
        heartbeat-interval = 200ms
        leadership.disk-timeout = 10s
        client.timeout = 20s
        node.unreachable-after = 3s
      }
      """;

  private final NodeTraffic traffic = new NodeTraffic();
  private final List<RaftGroup> groups = new ArrayList<>();
  private final LongAdder heartbeatsAndReplies = new LongAdder();

  private final class HeartbeatCounter implements MessageListeners.Listener {
    @Override
    public void sent(String group, PeerId from, PeerId to, PeerMessage message) {
      if (message instanceof AppendAccepted
          || message instanceof AppendEntries append && append.entries().isEmpty()) {
        heartbeatsAndReplies.increment();
      }
    }

    @Override
    public void applied(String group, PeerId leader, int entries, long nanos) {}
  }

  private void spawnGroupsAndCountHeartbeats(ConnectedNodes nodes) throws Exception {
    for (var i = 0; i < GROUPS; i++) {
      for (var id : IDS) {
        var system = nodes.system(id);
        var settings = RaftSettings.create(system);
        var self = PeerId.of(id);
        var group =
            RaftGroup.spawn(system, "sum-" + i, self, nodes.addresses(), SumMachine::new, settings);
        if (id.equals("p1")) {
          groups.add(group);
        }
      }
    }
    for (var group : groups) {
      awaitUntil(() -> await(group.admin().leader()).isPresent());
      assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
    }
    IDS.forEach(id -> MessageListeners.get(nodes.system(id)).add(new HeartbeatCounter()));
  }

  @Test
  @DisplayName(
      "the heartbeats of many groups, and the replies to them, are coalesced into few messages"
          + " between nodes")
  void coalesced() throws Exception {
    try (var nodes =
        new ConnectedNodes(
            traffic.setup(),
            SETTINGS + "pekko-raft.node.heartbeat-wait = 100ms",
            "p1",
            "p2",
            "p3")) {
      spawnGroupsAndCountHeartbeats(nodes);
      // A reply is coalesced only if a coalesced heartbeat has reached its follower.
      var answering = ConcurrentHashMap.<String>newKeySet();
      traffic.observe(
          message -> {
            if (message instanceof CoalescedMessages coalesced) {
              coalesced.deliveries().stream()
                  .filter(delivery -> delivery.message() instanceof AppendAccepted)
                  .forEach(reply -> answering.add(reply.group() + " " + reply.sender()));
            }
          });
      heartbeatsAndReplies.reset();
      var before = messagesBetweenNodes();

      awaitValue(answering::size, followers -> followers >= 2 * GROUPS);
      awaitUntil(() -> heartbeatsAndReplies.sum() > 5 * MESSAGES_PER_INTERVAL);
      // The messages of an election on a busy machine can only delay this.
      awaitUntil(() -> messagesBetweenNodes() - before < heartbeatsAndReplies.sum() / 3);
    }
  }

  private long messagesBetweenNodes() {
    return traffic.sent(CoalescedMessages.class) + traffic.sent(PeerDelivery.class);
  }

  @Test
  @DisplayName("without coalescing, each heartbeat is sent in a separate message")
  void coalescingOff() throws Exception {
    try (var nodes =
        new ConnectedNodes(
            traffic.setup(), SETTINGS + "pekko-raft.node.heartbeat-wait = off", "p1", "p2", "p3")) {
      spawnGroupsAndCountHeartbeats(nodes);
      heartbeatsAndReplies.reset();
      var before = traffic.sent(PeerDelivery.class);

      awaitUntil(() -> heartbeatsAndReplies.sum() > 2 * MESSAGES_PER_INTERVAL);
      awaitUntil(() -> traffic.sent(PeerDelivery.class) - before >= 2 * MESSAGES_PER_INTERVAL);

      assertThat(traffic.sent(CoalescedMessages.class)).isZero();
    }
  }
}
