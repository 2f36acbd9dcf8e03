package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.VoteCast;
import io.pekkoraft.internal.core.raft.persistence.StagedEvents.NextWrite;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StagedEventsTest {
  private static final LogEntry ENTRY = LogEntry.noOp(Term.of(1));
  private static final PeerId P1 = PeerId.of("p1");

  static EntriesAppended appended(long first, int count) {
    return new EntriesAppended(
        LogIndex.of(first), EntryBatch.pack(Collections.nCopies(count, ENTRY)));
  }

  private static List<PeerEvent> stageAndTakeAll(PeerEvent... events) {
    var staged = new StagedEvents();
    for (var event : events) {
      staged.add(event);
    }
    var taken = staged.take(Long.MAX_VALUE).events();
    assertThat(staged.isEmpty()).isTrue();
    return taken;
  }

  @Test
  @DisplayName("consecutive entries are merged into one event")
  void mergesEntries() {
    assertThat(stageAndTakeAll(appended(1, 2), appended(3, 1), appended(4, 3)))
        .containsExactly(appended(1, 6));
  }

  @Test
  @DisplayName("a large batch is written without a copy, between the merged batches around it")
  void keepsLargeBatch() {
    var count = Math.ceilDiv(StagedEvents.LARGE_BYTES, ENTRY.packedSize());
    var large = appended(3, count);

    var events =
        stageAndTakeAll(
            appended(1, 1), appended(2, 1), large, appended(count + 3, 1), appended(count + 4, 1));

    assertThat(events).containsExactly(appended(1, 2), large, appended(count + 3, 2));
    assertThat(events.get(1)).isSameAs(large);
  }

  @Test
  @DisplayName(
      "a vote replaces a TermStarted event of the same term only if it follows that event directly")
  void mergesTheVote() {
    assertThat(stageAndTakeAll(new TermStarted(Term.of(2)), new VoteCast(Term.of(2), P1)))
        .containsExactly(new VoteCast(Term.of(2), P1));
    assertThat(
            stageAndTakeAll(
                new TermStarted(Term.of(2)), appended(1, 1), new VoteCast(Term.of(2), P1)))
        .containsExactly(new TermStarted(Term.of(2)), appended(1, 1), new VoteCast(Term.of(2), P1));
  }

  @Test
  @DisplayName("events that are not merged keep their order")
  void keepsTheOrder() {
    assertThat(
            stageAndTakeAll(
                appended(1, 2),
                new LogTruncated(LogIndex.of(2)),
                appended(2, 1),
                new TermStarted(Term.of(3)),
                appended(3, 1)))
        .containsExactly(
            appended(1, 2),
            new LogTruncated(LogIndex.of(2)),
            appended(2, 1),
            new TermStarted(Term.of(3)),
            appended(3, 1));
  }

  @Test
  @DisplayName(
      "a write has at most the given number of bytes, unless its first event alone is larger")
  void boundedWrites() {
    var staged = new StagedEvents();
    for (var first = 1; first <= 5; first++) {
      staged.add(appended(first, 1));
    }
    var entryBytes = ENTRY.packedSize();
    assertThat(staged.bytes()).isEqualTo(5L * entryBytes);
    assertThat(staged.take(2L * entryBytes)).isEqualTo(new NextWrite(List.of(appended(1, 2)), 2));
    assertThat(staged.take(1)).isEqualTo(new NextWrite(List.of(appended(3, 1)), 3));

    staged.add(new TermStarted(Term.of(2)));
    assertThat(staged.take(Long.MAX_VALUE))
        .isEqualTo(new NextWrite(List.of(appended(4, 2), new TermStarted(Term.of(2))), 6));
    assertThat(staged.bytes()).isZero();
  }

  @Test
  @DisplayName("a staged truncation lowers the last index only if it removes entries from the log")
  void lastIndexAfterTruncations() {
    var staged = new StagedEvents();
    assertThat(staged.lastIndexAfterTruncations(LogIndex.of(64))).isEqualTo(LogIndex.of(64));

    staged.add(new LogTruncated(LogIndex.of(61)));
    assertThat(staged.lastIndexAfterTruncations(LogIndex.of(64))).isEqualTo(LogIndex.of(60));
    assertThat(staged.lastIndexAfterTruncations(LogIndex.of(5))).isEqualTo(LogIndex.of(5));
  }
}
