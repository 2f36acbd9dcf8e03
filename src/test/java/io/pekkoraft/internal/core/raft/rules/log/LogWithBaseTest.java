package io.pekkoraft.internal.core.raft.rules.log;

import static io.pekkoraft.internal.core.raft.rules.log.RaftLogTest.entries;
import static io.pekkoraft.internal.core.raft.rules.log.RaftLogTest.entry;
import static io.pekkoraft.internal.core.raft.rules.log.RaftLogTest.terms;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a log whose first entries are in a snapshot (§7). Its base is 4@2 (index@term), and it
 * contains 5@2, 6@3 and 7@3.
 */
class LogWithBaseTest {
  private static RaftLog log() {
    return new RaftLog(new LogPosition(Term.of(2), LogIndex.of(4)), EntryList.of(entries("2 3 3")));
  }

  private static long packedSize(String terms) {
    return entries(terms).stream().mapToLong(LogEntry::packedSize).sum();
  }

  @Test
  @DisplayName("the log begins after its base, through which all entries are committed")
  void beginsAfterBase() {
    var log = log();
    assertThat(log.firstIndex()).isEqualTo(LogIndex.of(5));
    assertThat(log.lastIndex()).isEqualTo(LogIndex.of(7));
    assertThat(log.committed()).isEqualTo(LogIndex.of(4));
    assertThat(log.at(LogIndex.of(4))).isEqualTo(new LogPosition(Term.of(2), LogIndex.of(4)));
    assertThat(log.bytes()).isEqualTo(packedSize("2 3 3"));
  }

  @Test
  @DisplayName("an empty log ends at its base, and the next entry follows the base")
  void emptyLogEndsAtBase() {
    var empty = new RaftLog(new LogPosition(Term.of(2), LogIndex.of(4)), new EntryList());
    assertThat(empty.last()).isEqualTo(new LogPosition(Term.of(2), LogIndex.of(4)));
    assertThat(empty.append(entry(3))).isEqualTo(LogIndex.of(5));
  }

  @ParameterizedTest(name = "{0}@{1}: {2}")
  @DisplayName(
      "§5.3 the log contains every position before its base, and its own positions from the base"
          + " on")
  @CsvSource({
    "0, 0, true",
    "3, 1, true",
    "3, 9, true",
    "4, 2, true",
    "4, 1, false",
    "5, 2, true",
    "5, 3, false",
    "7, 3, true",
    "8, 3, false",
  })
  void contains(long index, long term, boolean contained) {
    assertThat(log().contains(new LogPosition(Term.of(term), LogIndex.of(index))))
        .isEqualTo(contained);
  }

  @ParameterizedTest(name = "[{2}] after {0}@{1}: log [{3}], first new index {4}, truncated: {5}")
  @DisplayName("§5.3 a follower ignores received entries at or before its base")
  @CsvSource({
    "1, 1, '1 1 2 2',       '2 3 3',    , false",
    "2, 1, '2 2 2 3 3 4',   '2 3 3 4', 8, false",
    "3, 9, '2 2 4',         '2 4',     6, true",
    "4, 2, '2 3 3',         '2 3 3',    , false",
    "4, 2, '5',             '5',       5, true",
    "1, 1, '',              '2 3 3',    , false",
    "1, 1, '1',             '2 3 3',    , false",
    "7, 3, '4 4',           '2 3 3 4 4', 8, false",
  })
  void append(long index, long term, String entries, String after, Long first, boolean truncated) {
    var log = log();
    var appended =
        log.append(
            new LogPosition(Term.of(term), LogIndex.of(index)), EntryBatch.pack(entries(entries)));
    assertThat(terms(log)).isEqualTo(after);
    assertThat(appended.truncated()).isEqualTo(truncated);
    var firstAdded = appended.added().isEmpty() ? null : appended.first().value();
    assertThat(firstAdded).isEqualTo(first);
    assertThat(log.bytes()).isEqualTo(packedSize(after));
  }

  @ParameterizedTest(name = "{0}@{1}: {2}@{3}")
  @DisplayName(
      "§5.3 the conflict hint is the last position that could match; every position before the base"
          + " could match")
  @CsvSource({
    "9, 3, 7, 3",
    "9, 2, 5, 2",
    "6, 2, 5, 2",
    "9, 1, 3, 1",
    "3, 2, 3, 2",
  })
  void conflictHint(long index, long term, long hintIndex, long hintTerm) {
    assertThat(log().lastThatCouldMatch(new LogPosition(Term.of(term), LogIndex.of(index))))
        .isEqualTo(new LogPosition(Term.of(hintTerm), LogIndex.of(hintIndex)));
  }

  @Test
  @DisplayName("packing selects entries by log index, also after the base has moved")
  void pack() {
    var log = log();
    var all = log.pack(LogIndex.of(5), LogIndex.of(7), Integer.MAX_VALUE);
    assertThat(all.entries()).isEqualTo(entries("2 3 3"));
    assertThat(log.pack(LogIndex.of(6), LogIndex.of(7), 1).entries()).isEqualTo(entries("3"));

    log.commitThrough(LogIndex.of(5));
    log.discardThrough(LogIndex.of(5));
    assertThat(log.pack(LogIndex.of(6), LogIndex.of(7), Integer.MAX_VALUE).entries())
        .isEqualTo(entries("3 3"));
  }

  @Test
  @DisplayName("§7 uncommitted entries can't be discarded")
  void keepsUncommittedEntries() {
    var log = log();
    assertThatThrownBy(() -> log.discardThrough(LogIndex.of(6)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName("§7 discarding committed entries moves the base forward, and never back")
  void discard() {
    var log = log();
    log.commitThrough(LogIndex.of(6));
    log.discardThrough(LogIndex.of(6));
    assertThat(log.base()).isEqualTo(new LogPosition(Term.of(3), LogIndex.of(6)));
    assertThat(terms(log)).isEqualTo("3");
    assertThat(log.bytes()).isEqualTo(packedSize("3"));

    log.discardThrough(LogIndex.of(5));
    assertThat(log.base()).isEqualTo(new LogPosition(Term.of(3), LogIndex.of(6)));

    log.commitThrough(LogIndex.of(7));
    log.discardThrough(LogIndex.of(7));
    assertThat(log.bytes()).isZero();
    assertThat(log.last()).isEqualTo(new LogPosition(Term.of(3), LogIndex.of(7)));
  }

  @ParameterizedTest(name = "snapshot {0}@{1}: log [{2}]")
  @DisplayName(
      "Figure 13, steps 6 and 7: entries after a snapshot are kept if the log contains its"
          + " position, and are removed otherwise")
  @CsvSource({
    "5, 2, '3 3'",
    "6, 3, '3'",
    "7, 3, ''",
    "6, 4, ''",
    "7, 9, ''",
    "12, 9, ''",
  })
  void installSnapshot(long index, long term, String after) {
    var log = log();
    var snapshot = new LogPosition(Term.of(term), LogIndex.of(index));
    log.installSnapshot(snapshot);
    assertThat(log.base()).isEqualTo(snapshot);
    assertThat(log.committed()).isEqualTo(LogIndex.of(index));
    assertThat(terms(log)).isEqualTo(after);
    assertThat(log.bytes()).isEqualTo(packedSize(after));
  }
}
