package io.pekkoraft.internal.core.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeLeaving;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.liveness.HeartbeatCoalescer;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.NotSerializableException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NodeMessageSerializerTest {
  private static final String FROM = "pekko://kv@10.0.0.1:7400";
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final RequestId REQUEST = new RequestId(-7, 70_000);
  private static final byte[] CONTENT = {1, 2, 0, -1};

  /** The CBOR encoding of null. */
  private static final int CBOR_NULL = 0xf6;

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private final Serialization serialization = SerializationExtension.get(kit.system());

  static List<NodeMessage> messages() {
    return List.of(
        new PeerDelivery(FROM, "kv", P1, P2, envelope(new TimeoutNow(P1, Term.of(300)))),
        new CoalescedMessages(
            FROM,
            List.of(
                new PeerDelivery(FROM, "kv", P1, P2, envelope(heartbeat(P1, 300))),
                new PeerDelivery(FROM, "other", P2, P1, envelope(acknowledgement(P2, 300))))),
        new ClientRequest(FROM, REQUEST, "kv", GroupId.of(300), GroupId.of(7), P2, 5_000, CONTENT),
        new ServiceRequest(FROM, REQUEST, "shows", 5_000, CONTENT),
        new Reply(FROM, REQUEST, CONTENT),
        new Ping(FROM, -7, 123_456_789),
        new Pong(FROM, -7, 123_456_789),
        new NodeLeaving(FROM, -7),
        new NodeMessage.ServiceMessage(FROM, "leases", CONTENT),
        new NodeMessage.Relayed(
            FROM, "pekko://kv@10.0.0.2:7400", 1, new Ping(FROM, -7, 123_456_789)),
        new PeerAnnouncement(FROM, "kv", P1));
  }

  private static PeerEnvelope envelope(PeerMessage message) {
    return new PeerEnvelope(GroupId.of(300), message);
  }

  /** A heartbeat with {@code number} as its terms, indexes and round. */
  private static PeerMessage heartbeat(PeerId from, long number) {
    return new AppendEntries(
        from,
        Term.of(number),
        new LogPosition(Term.of(number), LogIndex.of(number)),
        EntryBatch.EMPTY,
        LogIndex.of(number),
        number,
        0);
  }

  /** An acknowledgement with {@code number} as its term, match index, round and incarnation. */
  private static PeerMessage acknowledgement(PeerId from, long number) {
    return new AppendAccepted(
        from, Term.of(number), LogIndex.of(number), number, Incarnation.of(number), 1);
  }

  @Test
  @DisplayName("a serialized delivery is not larger than HeartbeatCoalescer estimates")
  void sizeEstimateIsUpperBound() throws IOException {
    var id = PeerId.of("p".repeat(64));
    var emptyBytes = serializer().toBinary(new CoalescedMessages(FROM, List.of())).length;
    for (var message :
        List.of(heartbeat(id, Long.MAX_VALUE), acknowledgement(id, Long.MAX_VALUE))) {
      var delivery = new PeerDelivery(FROM, "g".repeat(128), id, id, envelope(message));
      var bytes =
          serializer().toBinary(new CoalescedMessages(FROM, List.of(delivery))).length - emptyBytes;
      assertThat(bytes).isLessThanOrEqualTo(HeartbeatCoalescer.maxSize(delivery));
    }
  }

  private NodeMessageSerializer serializer() throws IOException {
    return (NodeMessageSerializer) serialization.serializerFor(NodeMessage.class);
  }

  @ParameterizedTest
  @MethodSource("messages")
  @DisplayName(
      "a message is serialized to the bytes of its golden file, and is read back from them")
  void matchesGoldenFile(NodeMessage message) throws IOException {
    var manifest = serializer().manifest(message);
    var bytes = serializer().toBinary(message);
    var expected = GoldenFile.of("node/" + manifest, bytes);
    assertThat(bytes).isEqualTo(expected);
    var read = serializer().fromBinary(expected, manifest);
    assertThat(read).usingRecursiveComparison().isEqualTo(message);
  }

  @Test
  @DisplayName("a message whose CBOR content is null is rejected, alone or coalesced")
  void rejectsNullContent() throws IOException {
    var alone = new ByteArrayOutputStream();
    var out = new DataOutputStream(alone);
    out.writeUTF(FROM);
    writeDeliveryHeader(out);
    out.write(CBOR_NULL);
    var coalesced = new ByteArrayOutputStream();
    out = new DataOutputStream(coalesced);
    out.writeUTF(FROM);
    out.writeInt(1); // The number of deliveries.
    writeDeliveryHeader(out);
    out.writeInt(1); // The size of the content, in bytes.
    out.write(CBOR_NULL);
    for (var bytes :
        Map.of("peer-delivery/1", alone, "coalesced-messages/1", coalesced).entrySet()) {
      assertThatThrownBy(
              () -> serializer().fromBinary(bytes.getValue().toByteArray(), bytes.getKey()),
              bytes.getKey())
          .isInstanceOf(NotSerializableException.class)
          .hasMessageContaining("timeout-now/1");
    }
  }

  private static void writeDeliveryHeader(DataOutputStream out) throws IOException {
    out.writeUTF("kv");
    out.writeUTF("p1");
    out.writeUTF("p2");
    out.writeLong(300); // The group id.
    out.writeUTF("timeout-now/1");
  }

  @Test
  @DisplayName("the examples include every message type")
  void examplesCoverAllTypes() {
    assertThat(messages().stream().<Class<?>>map(Object::getClass).toList())
        .containsExactlyInAnyOrderElementsOf(concreteSubtypes(NodeMessage.class).toList());
  }

  private static Stream<Class<?>> concreteSubtypes(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses())
            .flatMap(NodeMessageSerializerTest::concreteSubtypes)
        : Stream.of(type);
  }

  @ParameterizedTest
  @MethodSource("messages")
  @DisplayName("a message that is truncated before its content is rejected")
  void rejectsTruncatedMessage(NodeMessage message) throws IOException {
    var manifest = serializer().manifest(message);
    var bytes = serializer().toBinary(message);
    var hasContent =
        message instanceof NodeMessage.NodeRequest
            || message instanceof Reply
            || message instanceof NodeMessage.ServiceMessage;
    var contentBytes = hasContent ? CONTENT.length : 0;
    for (var size = 0; size < bytes.length - contentBytes; size++) {
      var part = Arrays.copyOf(bytes, size);
      assertThatThrownBy(
              () -> serializer().fromBinary(part, manifest),
              "the first %d bytes of %s",
              size,
              message)
          .isInstanceOf(NotSerializableException.class);
    }
  }
}
