package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupJoined;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.PeerCreated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests that deleting unneeded events from a journal does not change the recovered state. */
class RecoveredStateTest {
  private static final Term TERM = Term.of(1);
  private static final PeerIdentity IDENTITY =
      new PeerIdentity(Incarnation.of(7), GroupId.of(8), Configuration.NONE);

  /** Simulates the events on disk, and the state of the running store that writes them. */
  private static final class Journal {
    private final List<PeerEvent> events = new ArrayList<>();
    private final RecoveredState persistenceState = new RecoveredState();
    private long lastIndex;
    private long base;

    Journal() {
      persistenceState.toRecovered(0);
      persist(new PeerCreated(IDENTITY.incarnation()));
      persist(new GroupJoined(IDENTITY.group(), IDENTITY.initialConfiguration()));
      persist(new TermStarted(TERM));
    }

    private void persist(PeerEvent event) {
      persistenceState.apply(event);
      events.add(event);
    }

    void append(int count) {
      persist(
          new EntriesAppended(
              LogIndex.of(lastIndex + 1),
              EntryBatch.pack(Collections.nCopies(count, LogEntry.noOp(TERM)))));
      lastIndex += count;
    }

    void truncateFrom(long first) {
      persist(new LogTruncated(LogIndex.of(first)));
      lastIndex = first - 1;
    }

    /** Compacts the log. With a leader's snapshot, {@code through} may be beyond the last index. */
    void compact(long through) {
      base = through;
      lastIndex = Math.max(lastIndex, through);
      var meta =
          new SnapshotMeta(new LogPosition(Term.of(1), LogIndex.of(through)), Bytes.EMPTY, 0, 0);
      persist(
          new Compacted(
              IDENTITY,
              TERM,
              Optional.empty(),
              0,
              meta,
              new LogPosition(Term.of(1), LogIndex.of(through))));
    }

    /**
     * Deletes the unneeded events. A separate step, because the persistence actor may delete them
     * long after a compaction.
     */
    void deleteUnneeded() {
      events.subList(0, events.size() - (int) persistenceState.neededEvents()).clear();
    }

    void assertRecoverable() {
      var replayed = new RecoveredState();
      events.forEach(replayed::apply);
      var recovered = replayed.toRecovered(0);
      assertThat(recovered.term()).isEqualTo(TERM);
      assertThat(recovered.identity()).contains(IDENTITY);
      assertThat(recovered.base().index().value()).isEqualTo(base);
      assertThat(recovered.entries()).hasSize((int) (lastIndex - base));
    }
  }

  @Test
  @DisplayName("a compaction whose base is before the first remaining entry can be replayed")
  void olderCompaction() {
    var journal = new Journal();
    journal.append(3);
    journal.append(3);
    journal.compact(2);
    journal.append(1);
    journal.compact(3);
    journal.deleteUnneeded();

    journal.assertRecoverable();
  }

  @Test
  @DisplayName(
      "a truncation can be replayed if it removes entries that were appended before and after a"
          + " compaction")
  void truncationAfterCompaction() {
    var journal = new Journal();
    journal.append(1);
    journal.append(1);
    journal.compact(1);
    journal.append(5);
    journal.truncateFrom(2);
    journal.deleteUnneeded();

    journal.assertRecoverable();
  }

  @Test
  @DisplayName(
      "the state is recovered after any sequence of appends, truncations, compactions and"
          + " deletions")
  void randomEvents() {
    for (var seed = 0; seed < 2_000; seed++) {
      var random = new SplittableRandom(seed);
      assertThatCode(() -> assertRecoverableAfterEachStep(random))
          .as("seed %s", seed)
          .doesNotThrowAnyException();
    }
  }

  private static void assertRecoverableAfterEachStep(SplittableRandom random) {
    var journal = new Journal();
    for (var step = 0; step < 30; step++) {
      if (random.nextInt(3) > 0 || journal.lastIndex == journal.base) {
        journal.append(1 + random.nextInt(4));
      } else if (random.nextBoolean()) {
        journal.truncateFrom(journal.base + 1 + random.nextLong(journal.lastIndex - journal.base));
      } else {
        journal.compact(journal.base + random.nextLong(journal.lastIndex - journal.base + 3));
      }
      if (random.nextInt(3) == 0) {
        journal.deleteUnneeded();
      }
      journal.assertRecoverable();
    }
  }
}
