package io.pekkoraft.internal.core.transport.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HeartbeatCoalescerTest {
  private static final String SELF = "pekko://kv@10.0.0.1:7400";
  private static final Address NODE_2 = new Address("pekko", "kv", "10.0.0.2", 7400);
  private static final Address NODE_3 = new Address("pekko", "kv", "10.0.0.3", 7400);
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  /** A maximum size that the messages of a test never reach. */
  private static final int AMPLE_MAX_BYTES = 10_000;

  private final List<Sent> sent = new ArrayList<>();
  private final List<Runnable> timers = new ArrayList<>();

  private record Sent(Address node, NodeMessage message, int bytes) {}

  private HeartbeatCoalescer coalescer(int maxBytes) {
    return new HeartbeatCoalescer(
        (node, message, bytes) -> sent.add(new Sent(node, message, bytes)), maxBytes, timers::add);
  }

  private static PeerDelivery delivery(String group, long term) {
    return new PeerDelivery(
        SELF, group, P1, P2, new PeerEnvelope(GroupId.of(1), new TimeoutNow(P1, Term.of(term))));
  }

  private void fireTimers() {
    var due = List.copyOf(timers);
    timers.clear();
    due.forEach(Runnable::run);
  }

  @Test
  @DisplayName("messages to the same node are sent together when that node's timer fires")
  void coalescesByNode() {
    var heartbeatCoalescer = coalescer(AMPLE_MAX_BYTES);
    heartbeatCoalescer.add(NODE_2, delivery("a", 1));
    heartbeatCoalescer.add(NODE_3, delivery("a", 2));
    heartbeatCoalescer.add(NODE_2, delivery("b", 3));
    heartbeatCoalescer.add(NODE_3, delivery("b", 4));
    heartbeatCoalescer.add(NODE_2, delivery("c", 5));
    heartbeatCoalescer.add(NODE_3, delivery("c", 6));
    assertThat(sent).isEmpty();
    assertThat(timers).as("one timer for each node").hasSize(2);
    fireTimers();
    assertThat(sent.stream().map(Sent::node)).containsExactlyInAnyOrder(NODE_2, NODE_3);
    assertThat(sent.stream().map(Sent::message))
        .containsExactlyInAnyOrder(
            new CoalescedMessages(
                SELF, List.of(delivery("a", 1), delivery("b", 3), delivery("c", 5))),
            new CoalescedMessages(
                SELF, List.of(delivery("a", 2), delivery("b", 4), delivery("c", 6))));
  }

  @Test
  @DisplayName("after a timer has sent the waiting messages, no timer runs until the next message")
  void noTimerWhileEmpty() {
    var heartbeatCoalescer = coalescer(AMPLE_MAX_BYTES);
    assertThat(timers).isEmpty();
    heartbeatCoalescer.add(NODE_2, delivery("a", 1));
    fireTimers();
    assertThat(sent).hasSize(1);
    assertThat(timers).isEmpty();
    fireTimers();
    heartbeatCoalescer.add(NODE_2, delivery("a", 2));
    assertThat(timers).hasSize(1);
    fireTimers();
    assertThat(sent.stream().map(Sent::message))
        .containsExactly(delivery("a", 1), delivery("a", 2));
  }

  @Test
  @DisplayName("one or two messages are sent without a CoalescedMessages wrapper")
  void singleMessageIsNotWrapped() {
    coalescer(AMPLE_MAX_BYTES).add(NODE_2, delivery("a", 1));
    fireTimers();
    assertThat(sent).containsExactly(new Sent(NODE_2, delivery("a", 1), 0));

    sent.clear();
    var heartbeatCoalescer = coalescer(AMPLE_MAX_BYTES);
    heartbeatCoalescer.add(NODE_2, delivery("a", 2));
    heartbeatCoalescer.add(NODE_2, delivery("b", 2));
    fireTimers();
    assertThat(sent)
        .containsExactly(
            new Sent(NODE_2, delivery("a", 2), 0), new Sent(NODE_2, delivery("b", 2), 0));
  }

  @Test
  @DisplayName("a later message of a peer replaces its earlier message that still waits")
  void laterMessageReplacesWaitingOne() {
    var heartbeatCoalescer = coalescer(2 * HeartbeatCoalescer.maxSize(delivery("a", 1)));
    for (var term = 1; term <= 1000; term++) {
      heartbeatCoalescer.add(NODE_2, delivery("a", term));
      heartbeatCoalescer.add(NODE_2, delivery("b", term));
    }
    assertThat(sent).isEmpty();
    fireTimers();
    assertThat(sent.stream().map(Sent::message))
        .containsExactly(delivery("a", 1000), delivery("b", 1000));
  }

  @Test
  @DisplayName(
      "waiting messages are sent at once if the next message would exceed the maximum size")
  void splitsAtMaximumSize() {
    var deliveryBytes = HeartbeatCoalescer.maxSize(delivery("0", 1));
    var heartbeatCoalescer = coalescer(3 * deliveryBytes);
    for (var i = 0; i < 9; i++) {
      heartbeatCoalescer.add(NODE_2, delivery("" + i, 1));
      assertThat(timers).hasSize(1);
    }
    assertThat(sent).as("a full message is sent at once").hasSize(2);
    fireTimers();
    assertThat(sent)
        .hasSize(3)
        .allSatisfy(it -> assertThat(it.bytes()).isLessThan(3 * deliveryBytes + 1));
    assertThat(sent.stream().mapToInt(it -> ((CoalescedMessages) it.message()).deliveries().size()))
        .containsExactly(3, 3, 3);
  }
}
