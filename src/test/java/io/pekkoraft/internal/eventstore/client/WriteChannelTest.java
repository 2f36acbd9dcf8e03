package io.pekkoraft.internal.eventstore.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Bytes;
import io.pekkoraft.GoldenFile;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.ManualHost;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.TestEvents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class WriteChannelTest {
  private static final Address NODE = new Address("pekko", "shop", "10.0.0.1", 7400);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final String STORED = "stored";

  private final ManualHost host = new ManualHost();
  private final WriteChannel channel = new WriteChannel(this::receive, host::execute);
  private final List<Sent> lists = new ArrayList<>();
  private final List<byte[]> parts = new ArrayList<>();
  private final Map<Integer, Object> outcomes = new HashMap<>();

  private record Sent(byte[] content, int writes, WriteListReply reply, Consumer<byte[]> deliver) {}

  private CompletionStage<byte[]> receive(
      Address node, byte[] list, Duration timeout, Consumer<byte[]> deliver) {
    var writes = RequestFormat.readWrites(list).size();
    var reply = new WriteListReply(writes, parts::add, host::execute);
    lists.add(new Sent(list, writes, reply, deliver));
    return reply.lastPart;
  }

  private void send(int number, Address node, Duration timeout, EventRequest<?> request) {
    channel.send(
        node,
        RequestFormat.writeRequest(Sender.LOCAL, request).toArrayUnsafe(),
        timeout,
        failure -> assertThat(outcomes.put(number, failure == null ? STORED : failure)).isNull());
  }

  private Sent sendWrites(int count) {
    for (var number = 0; number < count; number++) {
      send(number, NODE, TIMEOUT, TestEvents.append("A|" + number, 1, 1));
    }
    host.runTasks();
    return lists.get(0);
  }

  @Test
  @DisplayName("each write of a list has its own outcome, and the bytes match a golden file")
  void ownOutcomes() {
    var list = sendWrites(3);
    var leader = Optional.of(PeerId.of("p2"));
    list.reply.ended(2, new NotLeader("Ask p2.", leader));
    list.reply.ended(0, null);
    list.reply.ended(1, new SequenceConflict("Taken."));
    host.runTasks();

    assertThat(lists).hasSize(1);
    assertThat(parts).isEmpty();
    assertThat(outcomes.get(0)).isEqualTo(STORED);
    assertThat((SequenceConflict) outcomes.get(1)).hasMessage("Taken.");
    assertThat(((NotLeader) outcomes.get(2)).leader()).isEqualTo(leader);
    GoldenFile.matching(
        "request/write-list/1",
        new RecordOutput()
            .bytes(Bytes.wrap(list.content))
            .bytes(Bytes.wrap(list.reply.lastPart.join()))
            .toArray());
  }

  @Test
  @DisplayName("a write that hangs delays no other, and a repeated part changes nothing")
  void stalledWrite() {
    var list = sendWrites(3);
    list.reply.ended(1, null);
    list.reply.ended(2, null);
    host.runTasks();
    list.deliver.accept(parts.get(0));
    list.deliver.accept(parts.get(0));
    assertThat(outcomes).isEqualTo(Map.of(1, STORED, 2, STORED));

    list.reply.lastPart.completeExceptionally(new TimeoutException());
    assertThat(outcomes.get(0)).isInstanceOf(TimeoutException.class);
  }

  @Test
  @DisplayName("the writes of a lost part have an unknown outcome")
  void lostPart() {
    var list = sendWrites(2);
    list.reply.ended(0, new SequenceConflict("Taken."));
    host.runTasks();
    list.reply.ended(1, null);

    assertThat(outcomes.get(0)).isInstanceOf(OutcomeUnknown.class);
    assertThat(outcomes.get(1)).isEqualTo(STORED);
  }

  @Test
  @DisplayName("a malformed list is refused as a whole, and a malformed reply confirms nothing")
  void malformed() {
    var list = sendWrites(2);
    assertThatThrownBy(
            () -> RequestFormat.readWrites(Arrays.copyOf(list.content, list.content.length - 1)))
        .isInstanceOf(RuntimeException.class);

    list.deliver.accept(new RecordOutput().number(2).flag(true).toArray());
    assertThat(outcomes.values()).hasSize(2).allMatch(OutcomeUnknown.class::isInstance);
  }

  @Test
  @DisplayName("a list has one node, one timeout, and a bounded size")
  void bounds() {
    sendWrites(WriteChannel.MAX_WRITES + 1);
    var large =
        new EventRequest.SaveSnapshot("A|1", TestEvents.snapshot(1, WriteChannel.MAX_BYTES / 2));
    var small = TestEvents.append("A|2", 1, 1);
    send(-1, NODE, TIMEOUT, large);
    send(-2, NODE, TIMEOUT, large);
    send(-3, new Address("pekko", "shop", "10.0.0.2", 7400), TIMEOUT, small);
    send(-4, NODE, TIMEOUT, small);
    send(-5, NODE, Duration.ofSeconds(1), small);
    host.runTasks();

    assertThat(lists)
        .extracting(Sent::writes)
        .containsExactly(WriteChannel.MAX_WRITES, 1, 1, 2, 1, 1);
  }
}
