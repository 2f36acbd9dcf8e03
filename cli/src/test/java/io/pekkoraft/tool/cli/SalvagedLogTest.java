package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SalvagedLogTest {
  private static final LogPosition SNAPSHOT = new LogPosition(Term.of(2), LogIndex.of(10));

  private final SalvagedLog log =
      new SalvagedLog(Optional.of(new SnapshotMeta(SNAPSHOT, Bytes.EMPTY, 0, 0)));

  @Test
  @DisplayName("lost entries that the snapshot includes cost nothing")
  void gapBeforeSnapshot() {
    append(5, 1, 1);
    log.damage("lost events");
    append(9, 2, 2, 2, 3);
    assertThat(log.last()).hasToString("12@3");
  }

  @Test
  @DisplayName("entries after a lost event are dropped even if their indexes fit (§5.3)")
  void gapAfterSnapshot() {
    append(11, 2, 2);
    log.damage("lost events");
    append(13, 3);
    assertThat(log.last()).hasToString("12@2");
    assertThat(log.lastSeen()).isEqualTo(LogIndex.of(13));
  }

  @Test
  @DisplayName("entries that were replaced are dropped even if the truncation is lost")
  void lostTruncation() {
    append(11, 2, 2, 2);
    log.damage("lost events");
    append(12, 3);
    assertThat(log.last()).hasToString("11@2");
  }

  @Test
  @DisplayName("a log that contradicts the snapshot is dropped (§7)")
  void contradiction() {
    append(10, 1);
    append(11, 3);
    assertThat(log.last()).isEqualTo(SNAPSHOT);
  }

  private void append(long first, long... terms) {
    var entries = LongStream.of(terms).mapToObj(term -> LogEntry.noOp(Term.of(term))).toList();
    log.apply(new PeerEvent.EntriesAppended(LogIndex.of(first), EntryBatch.pack(entries)));
  }
}
