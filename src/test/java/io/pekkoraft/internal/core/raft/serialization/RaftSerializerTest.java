package io.pekkoraft.internal.core.raft.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotTransfer;
import java.io.IOException;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
class RaftSerializerTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final Incarnation INCARNATION = Incarnation.of(-3);
  private static final long LEASE_NANOS = 150_000_000;
  private static final Term TERM = Term.of(300);
  private static final LogPosition LAST = new LogPosition(Term.of(299), LogIndex.of(70_000));
  private static final EntryBatch BATCH =
      EntryBatch.of(
          new LogEntry(Term.of(299), LogEntry.Kind.LEGACY_NO_OP, Bytes.EMPTY),
          LogEntry.command(TERM, Bytes.wrap("hello".getBytes(StandardCharsets.UTF_8))));

  private static final PeerIdentity IDENTITY =
      new PeerIdentity(INCARNATION, GroupId.of(300), Configuration.of(PeerId.setOf("p1", "p2")));
  private static final SnapshotMeta META =
      new SnapshotMeta(
          LAST,
          ConfigurationFormat.encode(
              GroupId.of(300),
              new VersionedConfiguration(
                  LogIndex.of(60_000), Configuration.of(PeerId.setOf("p1", "p2", "p3")))),
          100_000,
          0xCAFE);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private final Serialization serialization = SerializationExtension.get(kit.system());

  /** One record of each type. The values are arbitrary, but the golden files contain them. */
  static List<Object> examples() {
    return List.of(
        new PeerEvent.PeerCreated(INCARNATION),
        new PeerEvent.IncarnationMismatch(IDENTITY.group()),
        new PeerEvent.GroupJoined(IDENTITY.group(), IDENTITY.initialConfiguration()),
        new PeerEvent.GroupForced(PeerIdentity.forced(P1, IDENTITY, GroupId.of(301))),
        new PeerEvent.NewStartDue(LogIndex.of(630_000_000_000_000L)),
        new PeerEvent.TermStarted(TERM),
        new PeerEvent.VoteCast(TERM, P1),
        new PeerEvent.LeasePromised(LEASE_NANOS),
        new PeerEvent.Completeness(true, 300),
        new PeerEvent.EntriesAppended(LogIndex.of(70_001), BATCH),
        new PeerEvent.LogTruncated(LogIndex.of(70_001)),
        new PeerEvent.Compacted(
            IDENTITY,
            TERM,
            Optional.of(P1),
            LEASE_NANOS,
            META,
            new LogPosition(Term.of(299), LogIndex.of(69_000))),
        new PeerMessage.InstallSnapshot(
            P1,
            TERM,
            SnapshotChunk.of(
                META,
                new SnapshotSender.ChunkRange(new SnapshotTransfer(TERM, 2), 3, 70_000, 5),
                new Bytes("hello".getBytes(StandardCharsets.UTF_8), 0, 5))),
        new PeerMessage.InstallSnapshotReply(
            P1,
            TERM,
            new SnapshotAck(
                new SnapshotTransfer(TERM, 2), 3, 70_005, 70_000, SnapshotAck.Decision.ACCEPTED),
            INCARNATION),
        new PeerMessage.DiscoverGroup(
            P1,
            INCARNATION,
            IDENTITY.initialConfiguration(),
            Optional.of(Incarnation.of(4)),
            Optional.of(70_002L)),
        new PeerMessage.GroupDiscovered(P1, INCARNATION, IDENTITY.initialConfiguration()),
        new PeerMessage.OtherGroup(P1),
        new PeerMessage.IncarnationMismatch(P1, TERM, LogIndex.of(70_002), INCARNATION),
        new PeerMessage.PreVote(P1, TERM, LAST),
        new PeerMessage.PreVoteReply(P1, TERM, Term.of(299), true, INCARNATION),
        new PeerMessage.RequestVote(P1, TERM, LAST, false),
        new PeerMessage.VoteReply(P1, TERM, false, INCARNATION),
        new PeerMessage.TimeoutNow(P1, TERM),
        new PeerMessage.AvoidAsLeader(P1, TERM, Term.of(299)),
        new PeerMessage.DiskNearlyFull(P1, TERM),
        new PeerMessage.EntryMissing(P1, TERM, LAST.index(), INCARNATION),
        new PeerMessage.RepairRequest(P1, TERM, 300, INCARNATION),
        new PeerMessage.RepairReply(P1, TERM, 300, LogIndex.of(7)),
        new PeerMessage.SnapshotRequest(P1, TERM, LogIndex.of(7), INCARNATION),
        new PeerMessage.ReleaseLog(P1, TERM, LogIndex.of(70_002)),
        new PeerMessage.StateReport(
            P1,
            TERM,
            INCARNATION,
            LogIndex.of(70_002),
            new StateFingerprint(-7, Map.of(-3L, 4L), Map.of(5L, -6L))),
        new PeerMessage.LeadershipRequest(P1, TERM),
        new PeerMessage.ReadabilityRequest(P1, TERM, 3, List.of(Bytes.wrap(new byte[] {1, 2}))),
        new PeerMessage.ReadabilityReply(P1, TERM, 3, List.of(Optional.of(-7L), Optional.empty())),
        new PeerMessage.StateDigestReply(P1, TERM, LogIndex.of(70_002), -7),
        new PeerMessage.ReadIndexRequest(P1, TERM, 300),
        new PeerMessage.ReadIndexReply(P1, TERM, 300, LogIndex.of(70_002)),
        new PeerMessage.AppendEntries(P1, TERM, LAST, BATCH, LogIndex.of(69_999), 300, LEASE_NANOS),
        new PeerMessage.AppendAccepted(P1, TERM, LogIndex.of(70_002), 300, INCARNATION, 1),
        new PeerMessage.AppendRejected(
            P1,
            TERM,
            LogIndex.of(70_000),
            new LogPosition(Term.of(2), LogIndex.of(5)),
            300,
            INCARNATION));
  }

  private RaftSerializer serializerOf(Object record) {
    return (RaftSerializer) serialization.findSerializerFor(record);
  }

  @ParameterizedTest
  @MethodSource("examples")
  @DisplayName(
      "each example serializes to the bytes of its golden file, and is deserialized from them")
  void matchesTheGoldenFile(Object record) throws IOException {
    var serializer = serializerOf(record);
    var manifest = serializer.manifest(record);
    var bytes = serializer.toBinary(record);
    var expected = GoldenFile.of(manifest, bytes);
    assertThat(bytes).isEqualTo(expected);
    assertThat(serializer.fromBinary(expected, manifest)).isEqualTo(record);
  }

  @ParameterizedTest
  @MethodSource("examples")
  @DisplayName("the head and the tail of each example form its serialized bytes")
  void headAndTail(Object record) {
    var serializer = serializerOf(record);
    var bytes = serializer.toBinary(record);

    var joined = ByteBuffer.allocate(bytes.length);
    joined.put(serializer.head(record)).put(serializer.tail(record));

    assertThat(joined.flip()).isEqualTo(ByteBuffer.wrap(bytes));
  }

  @Test
  @DisplayName("the examples include every event and every peer message")
  void examplesAreComplete() {
    var types =
        Stream.of(PeerEvent.class, PeerMessage.class).flatMap(RaftSerializerTest::recordTypes);
    assertThat(examples().stream().map(Object::getClass).toList())
        .containsExactlyInAnyOrderElementsOf(types.toList());
  }

  private static Stream<Class<?>> recordTypes(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(RaftSerializerTest::recordTypes)
        : Stream.of(type);
  }

  @Test
  @DisplayName("a field that a newer version added is ignored")
  void ignoresAnUnknownField() throws IOException {
    var serializer = serializerOf(new PeerEvent.TermStarted(TERM));
    // {"term": 7, "later": "x"}
    var bytes = HexFormat.of().parseHex("bf647465726d07656c617465726178ff");
    assertThat(serializer.fromBinary(bytes, "event/term-started/1"))
        .isEqualTo(new PeerEvent.TermStarted(Term.of(7)));
  }

  @Test
  @DisplayName("an unknown manifest causes a NotSerializableException")
  void rejectsUnknownManifest() {
    var serializer = serializerOf(new PeerEvent.TermStarted(TERM));
    assertThatThrownBy(() -> serializer.fromBinary(new byte[0], "event/unknown/9"))
        .isInstanceOf(NotSerializableException.class)
        .hasMessageContaining("event/unknown/9");
  }

  @Test
  @DisplayName("missing or extra bytes at the end of a record cause a NotSerializableException")
  void rejectsWrongLength() {
    for (var record : examples()) {
      var serializer = serializerOf(record);
      var manifest = serializer.manifest(record);
      var bytes = serializer.toBinary(record);
      for (var length = 0; length < bytes.length; length++) {
        var truncated = Arrays.copyOf(bytes, length);
        assertThatThrownBy(
                () -> serializer.fromBinary(truncated, manifest), "%s, %s bytes", manifest, length)
            .isInstanceOf(NotSerializableException.class)
            .hasMessageContaining(manifest);
      }
      var tooLong = Arrays.copyOf(bytes, bytes.length + 1);
      assertThatThrownBy(() -> serializer.fromBinary(tooLong, manifest), "%s, too long", manifest)
          .isInstanceOf(NotSerializableException.class);
    }
  }

  @Test
  @DisplayName("a missing or invalid field causes a NotSerializableException")
  void rejectsInvalidField() {
    var serializer = serializerOf(new PeerEvent.TermStarted(TERM));
    // {}, {"term": null}, {"term": -1} and {"term": "7"}
    for (var hex : List.of("a0", "a1647465726df6", "a1647465726d20", "a1647465726d6137")) {
      assertThatThrownBy(
              () -> serializer.fromBinary(HexFormat.of().parseHex(hex), "event/term-started/1"),
              hex)
          .isInstanceOf(NotSerializableException.class);
    }
  }
}
