package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Completeness;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupForced;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.VoteCast;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PersistenceFailed;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Stored;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class PeerPersistenceTest {
  private static final AtomicInteger PERSISTENCE_COUNTER = new AtomicInteger();
  private static final PeerId P2 = PeerId.of("p2");

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private PersistenceTestKit journal;
  private String journalPluginId;
  private String persistenceId;
  private long keepBytes;
  private TestProbe<SelfMessage> peer;
  private ActorRef<PeerPersistence.Command> persistence;
  private ActorRef<Void> parent;

  @BeforeAll
  void startSystem(@TempDir Path directory) {
    // The wrong serializer makes the embedded journal reject a LeasePromised.
    var binding =
        "pekko.actor.serialization-bindings.\"" + PeerEvent.LeasePromised.class.getName() + "\"";
    var settings = Map.of("pekko-raft.data-dir", directory.toString(), binding, "bytes");
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(settings)
                .withFallback(PersistenceTestKitPlugin.getInstance().config())
                .withFallback(ConfigFactory.load()));
    journal = PersistenceTestKit.create(kit.system());
  }

  @BeforeEach
  void open() {
    keepBytes = 0;
    journalPluginId = "pekko.persistence.testkit.journal";
    persistenceId = "store-" + PERSISTENCE_COUNTER.incrementAndGet();
    peer = kit.createTestProbe();
    start();
  }

  private void start() {
    start(0);
  }

  private void start(long journalLoss) {
    var spawned = new CompletableFuture<ActorRef<PeerPersistence.Command>>();
    var raftPersistence = new PeerPersistence(persistenceId, journalPluginId, keepBytes);
    parent =
        kit.spawn(
            Behaviors.setup(context -> {
              spawned.complete(
                  raftPersistence
                      .factory(() -> journalLoss)
                      .spawn(context, peer.getRef(), "pekko-raft.dispatcher"));
              return Behaviors.empty();
            }));
    persistence = spawned.join();
  }

  private Recovered expectRecovered() {
    return peer.expectMessageClass(Recovered.class);
  }

  private void expectFailure() {
    peer.expectMessageClass(PersistenceFailed.class);
    peer.expectTerminated(persistence);
  }

  private void write(long number, PeerEvent... events) {
    persistence.tell(new PeerPersistence.Write(number, List.of(events)));
  }

  /** An event with one entry for each of the terms, beginning at the index {@code first}. */
  private static EntriesAppended entries(LogIndex first, long... terms) {
    var entries =
        Arrays.stream(terms)
            .mapToObj(term -> LogEntry.command(Term.of(term), Bytes.wrap(new byte[] {1})))
            .toList();
    return new EntriesAppended(first, EntryBatch.pack(entries));
  }

  @Test
  @DisplayName("an empty journal has term 0, no vote and no entries")
  void recoversEmptyJournal() {
    assertThat(expectRecovered())
        .isEqualTo(
            new Recovered(
                Term.ZERO,
                Optional.empty(),
                0,
                Optional.empty(),
                LogPosition.ORIGIN,
                new EntryList(),
                Optional.empty(),
                true,
                0));
  }

  @Test
  @DisplayName("confirmed events are recovered after a restart")
  void recoversConfirmedEvents() {
    expectRecovered();
    write(1, new VoteCast(Term.of(1), P2), entries(LogIndex.of(1), 1, 1, 1));
    write(
        2,
        new TermStarted(Term.of(2)),
        new LogTruncated(LogIndex.of(2)),
        entries(LogIndex.of(2), 2));
    peer.expectMessage(new Stored(1));
    peer.expectMessage(new Stored(2));
    kit.stop(parent);
    start();
    var recovered = expectRecovered();

    assertThat(recovered.term()).isEqualTo(Term.of(2));
    assertThat(recovered.votedFor()).isEmpty();
    assertThat(recovered.entries().stream().map(entry -> entry.term().value()))
        .containsExactly(1L, 2L);
  }

  @Test
  @DisplayName("a batch of entries is one event")
  void batchIsOneEvent() {
    expectRecovered();
    write(1, entries(LogIndex.of(1), 1, 1, 1));
    peer.expectMessage(new Stored(1));
    journal.expectNextPersisted(persistenceId, entries(LogIndex.of(1), 1, 1, 1));
    journal.expectNothingPersisted(persistenceId);
  }

  @Test
  @DisplayName(
      "a write that would leave a gap in the log is not persisted and stops the persistence actor")
  void gapStopsPersistence() {
    expectRecovered();
    write(1, entries(LogIndex.of(1), 1));
    peer.expectMessage(new Stored(1));
    write(2, entries(LogIndex.of(3), 1));
    expectFailure();

    start();
    assertThat(expectRecovered().entries()).hasSize(1);
  }

  @Test
  @DisplayName("a second vote in a term is not persisted and stops the persistence actor")
  void secondVoteStopsPersistence() {
    expectRecovered();
    write(1, new VoteCast(Term.of(2), P2));
    peer.expectMessage(new Stored(1));
    write(2, new VoteCast(Term.of(2), PeerId.of("p3")));
    expectFailure();

    start();
    assertThat(expectRecovered().votedFor()).contains(P2);
  }

  @Test
  @DisplayName("a decreasing term is not persisted and stops the persistence actor")
  void decreasingTermStopsPersistence() {
    expectRecovered();
    write(1, new VoteCast(Term.of(2), P2));
    peer.expectMessage(new Stored(1));
    write(2, new TermStarted(Term.of(1)));
    expectFailure();

    start();
    assertThat(expectRecovered().votedFor()).contains(P2);
  }

  @Test
  @DisplayName("a failed write is never confirmed and stops the persistence actor")
  void failedWrite() {
    expectRecovered();
    journal.failNextPersisted(persistenceId);
    write(1, entries(LogIndex.of(1), 1));
    expectFailure();

    peer.expectNoMessage();
  }

  @Test
  @DisplayName("a rejected write is never confirmed and stops the persistence actor")
  void rejectedWrite() {
    expectRecovered();
    journal.rejectNextPersisted(persistenceId);
    write(1, entries(LogIndex.of(1), 1));
    expectFailure();

    peer.expectNoMessage();
  }

  @Test
  @DisplayName(
      "a journal without its first events stops the persistence actor, and the peer is notified")
  void missingBeginning() {
    expectRecovered();
    kit.stop(parent);
    journal.persistForRecovery(persistenceId, List.of(entries(LogIndex.of(5), 1)));
    start();
    expectFailure();
  }

  private static Compacted compacted(LogIndex snapshotIndex) {
    return compactedKeeping(0, snapshotIndex);
  }

  /** A compaction that keeps the last {@code entries} entries that the snapshot includes. */
  private static Compacted compactedKeeping(int entries, LogIndex snapshotIndex) {
    var meta = new SnapshotMeta(new LogPosition(Term.of(1), snapshotIndex), Bytes.EMPTY, 0, 0);
    var identity = new PeerIdentity(Incarnation.of(7), GroupId.of(8), Configuration.NONE);
    return new Compacted(
        identity,
        Term.of(1),
        Optional.of(P2),
        0,
        meta,
        new LogPosition(Term.of(1), LogIndex.of(snapshotIndex.value() - entries)));
  }

  private void expectStored(int writes) {
    for (var number = 1; number <= writes; number++) {
      peer.expectMessage(new Stored(number));
    }
  }

  private void awaitEventsInJournal(int events) {
    peer.awaitAssert(() -> {
      assertThat(journal.persistedInStorage(persistenceId)).hasSize(events);
      return null;
    });
  }

  @Test
  @DisplayName("§7 compacted entries are deleted from the journal, and the others are recovered")
  void deletesCompactedEvents() {
    expectRecovered();
    write(1, new VoteCast(Term.of(1), P2));
    write(2, entries(LogIndex.of(1), 1));
    write(3, entries(LogIndex.of(2), 1));
    write(4, entries(LogIndex.of(3), 1));
    write(5, compacted(LogIndex.of(2)));
    awaitEventsInJournal(2);
    write(6, entries(LogIndex.of(4), 1));
    expectStored(6);
    kit.stop(parent);
    start();
    var recovered = expectRecovered();

    assertThat(recovered.term()).isEqualTo(Term.of(1));
    assertThat(recovered.votedFor()).contains(P2);
    assertThat(recovered.base()).isEqualTo(new LogPosition(Term.of(1), LogIndex.of(2)));
    assertThat(recovered.entries()).hasSize(2);
  }

  @Test
  @DisplayName("§7 an event is kept as long as the log has one of its entries")
  void keepsEventsOfTheLog() {
    expectRecovered();
    write(1, entries(LogIndex.of(1), 1));
    write(2, entries(LogIndex.of(2), 1, 1));
    write(3, compactedKeeping(1, LogIndex.of(3)));
    awaitEventsInJournal(2);
    expectStored(3);
    kit.stop(parent);
    start();
    var recovered = expectRecovered();

    assertThat(recovered.base()).isEqualTo(new LogPosition(Term.of(1), LogIndex.of(2)));
    assertThat(recovered.entries()).hasSize(1);
  }

  @Test
  @DisplayName(
      "§7 if a leader's snapshot ends beyond the log, the log continues after the snapshot")
  void snapshotBeyondEndOfLog() {
    expectRecovered();
    write(1, entries(LogIndex.of(1), 1));
    write(2, compacted(LogIndex.of(9)));
    awaitEventsInJournal(1);
    write(3, entries(LogIndex.of(10), 1));
    expectStored(3);
    kit.stop(parent);
    start();
    var recovered = expectRecovered();

    assertThat(recovered.base()).isEqualTo(new LogPosition(Term.of(1), LogIndex.of(9)));
    assertThat(recovered.entries()).hasSize(1);
  }

  @Test
  @DisplayName(
      "§7 a failed deletion does not stop the persistence actor, and the next deletion includes its"
          + " events")
  void failedDeletion() {
    expectRecovered();
    write(1, entries(LogIndex.of(1), 1));
    write(2, entries(LogIndex.of(2), 1));
    journal.failNextDelete(persistenceId);
    LoggingTestKit.warn("Could not delete the events")
        .expect(
            kit.system(),
            () -> {
              write(3, compacted(LogIndex.of(1)));
              return null;
            });
    assertThat(journal.persistedInStorage(persistenceId)).hasSize(3);

    write(4, compacted(LogIndex.of(2)));
    awaitEventsInJournal(1);
    expectStored(4);
  }

  @Test
  @DisplayName("§7 no needed event is deleted after a rejected write has used up a sequence number")
  void deletionAfterRejectedWrite() {
    expectRecovered();
    journalPluginId = "pekko-raft.local-journal";
    restartKeeping(0);
    var compacted = compacted(LogIndex.of(1));
    write(1, entries(LogIndex.of(1), 1), compacted, entries(LogIndex.of(2), 1));
    write(2, new PeerEvent.LeasePromised(1));
    expectStored(1);
    expectFailure();

    restartKeeping(0);
    write(1, compacted);
    write(2, entries(LogIndex.of(3), 1)); // Reaches the journal after the deletion.
    expectStored(2);
    kit.stop(parent);
    start();

    assertThat(expectRecovered().entries()).hasSize(2);
  }

  private boolean isCompleteAfterRestart(long journalLoss, PeerEvent... written) {
    if (written.length > 0) {
      write(1, written);
      peer.expectMessage(new Stored(1));
    }
    kit.stop(parent);
    start(journalLoss);
    return expectRecovered().isComplete();
  }

  @Test
  @DisplayName("after each loss of its journal, a peer is incomplete until it records its repair")
  void incompleteUntilRepaired() {
    expectRecovered();
    assertThat(isCompleteAfterRestart(7, new PeerEvent.PeerCreated(Incarnation.of(1)))).isFalse();
    assertThat(isCompleteAfterRestart(7, new TermStarted(Term.of(1)))).isFalse();
    assertThat(isCompleteAfterRestart(7, new Completeness(true, 7))).isTrue();
    assertThat(isCompleteAfterRestart(8)).isFalse();
  }

  @Test
  @DisplayName("a peer that is created after a loss of the journal is complete")
  void createdAfterLoss() {
    expectRecovered();
    assertThat(isCompleteAfterRestart(7)).isTrue();
    assertThat(isCompleteAfterRestart(7, new PeerEvent.PeerCreated(Incarnation.of(1)))).isTrue();
  }

  @Test
  @DisplayName("a compaction repeats that the peer is incomplete, because older events are deleted")
  void compactionRepeatsCompleteness() {
    expectRecovered();
    var incomplete = new Completeness(false, 0);
    var snapshot = SampleSnapshots.meta(5, SampleSnapshots.content(1));
    var compacted =
        new PeerEvent.Compacted(
            PeerIdentity.of(Incarnation.of(1)),
            Term.of(9),
            Optional.empty(),
            0,
            snapshot,
            snapshot.position());

    assertThat(isCompleteAfterRestart(0, incomplete, compacted)).isFalse();
    assertThat(journal.persistedInStorage(persistenceId)).endsWith(compacted, incomplete);
  }

  // Entries that are retained for followers.

  private void restartKeeping(long bytes) {
    keepBytes = bytes;
    kit.stop(parent);
    start();
    expectRecovered();
  }

  private void writeAndRetain(PeerEvent... events) {
    expectRecovered();
    restartKeeping(Long.MAX_VALUE);
    write(1, events);
    expectStored(1);
  }

  /**
   * The terms of the entries from {@code index} to the end of its page; none if it can't be read.
   */
  private List<Long> termsFrom(long index) {
    persistence.tell(
        new PeerPersistence.Read(7, LogIndex.of(index), 3 * RetainedLog.MIN_EVENT_BYTES));
    return peer.receiveMessage() instanceof EntriesRead read
        ? read.entries().stream()
            .skip(index - read.previous().index().value() - 1)
            .map(entry -> entry.term().value())
            .toList()
        : List.of();
  }

  @Test
  @DisplayName(
      "retained entries are not recovered into memory, and can be read until they are released")
  void retainsEntries() {
    writeAndRetain(
        entries(LogIndex.of(1), 1, 1), entries(LogIndex.of(3), 1), compacted(LogIndex.of(3)));
    kit.stop(parent);
    start();
    assertThat(expectRecovered().entries()).isEmpty();
    assertThat(termsFrom(1)).hasSize(3);

    persistence.tell(PeerPersistence.Retain.unpinned(LogIndex.of(3)));
    awaitEventsInJournal(1);
    assertThat(termsFrom(1)).isEmpty();
  }

  @Test
  @DisplayName("§5.3 truncated entries are not read")
  void skipsTruncatedEntries() {
    writeAndRetain(
        entries(LogIndex.of(1), 1, 1, 1, 1),
        new LogTruncated(LogIndex.of(2)),
        entries(LogIndex.of(2), 2, 2),
        new LogTruncated(LogIndex.of(3)));
    assertThat(termsFrom(1)).containsExactly(1L, 2L);
  }

  @Test
  @DisplayName("§7 entries that conflict with an installed snapshot are not retained")
  void conflictingEntries() {
    writeAndRetain(entries(LogIndex.of(1), 1, 2, 2), compacted(LogIndex.of(3)));
    assertThat(termsFrom(2)).isEmpty();
    awaitEventsInJournal(1);
  }

  @Test
  @DisplayName("the entries of the group before a new group was forced are not retained")
  void entriesOfFormerGroup() {
    var compacted = compacted(LogIndex.of(3));
    writeAndRetain(
        entries(LogIndex.of(1), 1, 1),
        new GroupForced(compacted.identity()),
        entries(LogIndex.of(3), 1),
        compacted);
    assertThat(termsFrom(2)).isEmpty();
    assertThat(termsFrom(3)).hasSize(1);
  }

  @Test
  @DisplayName("a skipped command is not retained")
  void skippedCommand() {
    writeAndRetain(
        entries(LogIndex.of(1), 1),
        new EntriesAppended(
            LogIndex.of(2), EntryBatch.of(LogEntry.skip(Term.of(1), LogIndex.of(1)))),
        compacted(LogIndex.of(2)));
    assertThat(termsFrom(1)).isEmpty();
  }

  @Test
  @DisplayName("only pinned entries may exceed keep-size")
  void limitsRetainedEntries() {
    expectRecovered();
    restartKeeping(2 * RetainedLog.MIN_EVENT_BYTES);
    persistence.tell(
        new PeerPersistence.Retain(LogIndex.ZERO, Optional.of(LogIndex.of(1)), 1 << 30));
    for (var index = 1; index <= 6; index++) {
      write(index, entries(LogIndex.of(index), 1), compacted(LogIndex.of(index)));
    }
    expectStored(6);
    assertThat(termsFrom(1)).isEmpty();
    assertThat(termsFrom(2)).as("a page that spans several snapshots").hasSize(3);

    persistence.tell(PeerPersistence.Retain.ALL);
    assertThat(termsFrom(4)).isEmpty();
    assertThat(termsFrom(5)).hasSize(2);
    awaitEventsInJournal(4);
  }

  @Test
  @DisplayName("pinned entries exceed keep-size by 1 GiB at most")
  void limitsPinnedEntries() {
    var retained = new RetainedLog(0);
    var mebibyte =
        EntryBatch.of(
            LogEntry.command(
                Term.of(1), Bytes.wrap(new byte[1024 * 1024 - LogEntry.HEADER_BYTES])));
    for (var index = 1; index <= 1030; index++) {
      retained.apply(index, new EntriesAppended(LogIndex.of(index), mebibyte));
    }
    retained.apply(1031, compacted(LogIndex.of(1030)));
    retained.trim(
        new PeerPersistence.Retain(
            LogIndex.ZERO, Optional.of(LogIndex.ZERO), InternalLimits.DEFAULT.pinBytes()));
    assertThat(retained.firstEvent()).isEqualTo(7);
  }

  @Test
  @DisplayName("a failed read of retained entries does not stop the persistence actor")
  void failedRead() {
    writeAndRetain(entries(LogIndex.of(1), 1), compacted(LogIndex.of(1)));
    journal.failNextRead(persistenceId);
    assertThat(termsFrom(1)).isEmpty();
    assertThat(termsFrom(1)).hasSize(1);
  }

  @Test
  @DisplayName("discarded entries are deleted although a follower needs them, and later ones stay")
  void discardsEntries() {
    expectRecovered();
    restartKeeping(1 << 20);
    persistence.tell(new PeerPersistence.Discard(LogIndex.of(4)));
    for (var index = 1; index <= 6; index++) {
      write(index, entries(LogIndex.of(index), 1), compacted(LogIndex.of(index)));
    }
    expectStored(6);
    assertThat(termsFrom(5)).hasSize(2);
    awaitEventsInJournal(4);
  }
}
