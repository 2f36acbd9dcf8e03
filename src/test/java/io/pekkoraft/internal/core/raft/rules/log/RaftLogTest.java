package io.pekkoraft.internal.core.raft.rules.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftLogTest {
  static LogEntry entry(long term) {
    return LogEntry.command(Term.of(term), Bytes.wrap(new byte[] {(byte) term}));
  }

  /** Creates a log from the terms of its entries, for example "1 1 2". */
  private static RaftLog log(String terms) {
    return new RaftLog(LogPosition.ORIGIN, EntryList.of(entries(terms)));
  }

  static List<LogEntry> entries(String terms) {
    return terms.isBlank()
        ? List.of()
        : Arrays.stream(terms.trim().split(" "))
            .map(Long::valueOf)
            .map(RaftLogTest::entry)
            .toList();
  }

  private static List<LogEntry> slice(RaftLog log, long first, int size) {
    return LongStream.range(first, first + size).mapToObj(i -> log.entry(LogIndex.of(i))).toList();
  }

  /** The terms of the entries in memory, for example "1 1 2". */
  static String terms(RaftLog log) {
    return String.join(
        " ",
        LongStream.rangeClosed(log.firstIndex().value(), log.lastIndex().value())
            .mapToObj(i -> log.entry(LogIndex.of(i)).term().toString())
            .toList());
  }

  @ParameterizedTest(name = "log [{0}], entries [{3}] after {1}@{2}: log [{4}], truncated: {5}")
  @DisplayName(
      "Figure 2, AppendEntries steps 3 and 4: conflicting entries are removed, new ones appended")
  @CsvSource({
    "'',        0, 0, '1 1',   '1 1',     false",
    "'1 1',     2, 1, '2',     '1 1 2',   false",
    "'1 1 1',   1, 1, '1',     '1 1 1',   false",
    "'1 1 1',   1, 1, '',      '1 1 1',   false",
    "'1 1 1',   1, 1, '1 1 2', '1 1 1 2', false",
    "'1 2 2',   1, 1, '3',     '1 3',     true",
    "'1 2 2 2', 1, 1, '2 3',   '1 2 3',   true",
    "'1 1 3',   0, 0, '1 2 2', '1 2 2',   true",
  })
  void append(
      String before, long index, long term, String entries, String after, boolean truncated) {
    var log = log(before);
    var batch = EntryBatch.pack(entries(entries));
    var appended = log.append(new LogPosition(Term.of(term), LogIndex.of(index)), batch);
    assertThat(terms(log)).isEqualTo(after);
    assertThat(appended.truncated()).isEqualTo(truncated);
    var first = appended.first().value();
    assertThat(appended.added().entries()).isEqualTo(slice(log, first, appended.added().size()));
  }

  @Test
  @DisplayName("if all entries of a batch are new, the log returns the batch unchanged")
  void reusesTheBatch() {
    var batch = EntryBatch.pack(entries("2 2"));
    assertThat(log("1").append(new LogPosition(Term.of(1), LogIndex.of(1)), batch).added())
        .isSameAs(batch);
  }

  @Test
  @DisplayName("committed entries are never truncated")
  void keepsCommittedEntries() {
    var log = log("1 1 2");
    log.commitThrough(LogIndex.of(2));
    var conflict = EntryBatch.pack(entries("3"));
    assertThatThrownBy(() -> log.append(new LogPosition(Term.of(1), LogIndex.of(1)), conflict))
        .isInstanceOf(IllegalStateException.class);
    assertThat(terms(log)).isEqualTo("1 1 2");

    log.append(new LogPosition(Term.of(1), LogIndex.of(2)), conflict);
    assertThat(terms(log)).isEqualTo("1 1 3");
  }

  @ParameterizedTest(name = "[{0}] contains {1}@{2}: {3}")
  @DisplayName("§5.3 the log contains a position if its entry at that index has the same term")
  @CsvSource({
    "'',    0, 0, true",
    "'1 2', 0, 0, true",
    "'1 2', 2, 2, true",
    "'1 2', 2, 1, false",
    "'1 2', 3, 2, false",
    "'1 2', 0, 1, false",
  })
  void contains(String terms, long index, long term, boolean contained) {
    assertThat(log(terms).contains(new LogPosition(Term.of(term), LogIndex.of(index))))
        .isEqualTo(contained);
  }

  @ParameterizedTest(name = "log [{0}], position {1}@{2}: {3}@{4}")
  @DisplayName(
      "§5.3 the conflict hint is the last position at which the log could match the leader's"
          + " log")
  @CsvSource({
    "'',            5, 3, 0, 0",
    "'1 1',         5, 3, 2, 1",
    "'1 1 4 4 4',   5, 3, 2, 1",
    "'4 4 4',       3, 3, 0, 0",
    "'1 2 3 4 5',   4, 3, 3, 3",
    "'1 1 1 1',     2, 1, 2, 1",
  })
  void conflictHint(String terms, long index, long term, long hintIndex, long hintTerm) {
    assertThat(log(terms).lastThatCouldMatch(new LogPosition(Term.of(term), LogIndex.of(index))))
        .isEqualTo(new LogPosition(Term.of(hintTerm), LogIndex.of(hintIndex)));
  }

  @Test
  @DisplayName("the commit index never decreases and never passes the end of the log")
  void commitIndex() {
    var log = log("1 1");

    assertThat(log.commitThrough(LogIndex.of(2))).isTrue();
    assertThat(log.commitThrough(LogIndex.of(1))).isFalse();
    assertThat(log.committed()).isEqualTo(LogIndex.of(2));
    assertThatThrownBy(() -> log.commitThrough(LogIndex.of(3)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName("a leader can't append an entry whose term is older than that of its last entry")
  void leaderAppend() {
    var log = log("1 2");
    assertThat(log.append(entry(2))).isEqualTo(LogIndex.of(3));
    assertThatThrownBy(() -> log.append(entry(1))).isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName("a batch contains as many of the requested entries as fit, but at least one")
  void pack() {
    var log = log("1 1 2");
    var entryBytes = entry(1).packedSize();
    var all = log.pack(LogIndex.of(1), LogIndex.of(3), 3 * entryBytes);
    assertThat(all.entries()).isEqualTo(entries("1 1 2"));
    assertThat(log.pack(LogIndex.of(1), LogIndex.of(3), 3 * entryBytes - 1).size()).isEqualTo(2);
    assertThat(log.pack(LogIndex.of(2), LogIndex.of(3), 1).size()).isEqualTo(1);
    assertThat(log.pack(LogIndex.of(1), LogIndex.of(2), 3 * entryBytes).size()).isEqualTo(2);
  }

  @Test
  @DisplayName("the last packed batch is cached until its entries are truncated")
  void cachesLastBatch() {
    var log = log("1 1 2");
    var entryBytes = entry(1).packedSize();
    var all = log.pack(LogIndex.of(1), LogIndex.of(3), 3 * entryBytes);
    assertThat(log.pack(LogIndex.of(1), LogIndex.of(3), 3 * entryBytes)).isSameAs(all);

    log.append(new LogPosition(Term.of(1), LogIndex.of(2)), EntryBatch.pack(entries("5")));
    assertThat(log.pack(LogIndex.of(1), LogIndex.of(3), 3 * entryBytes).entries())
        .isEqualTo(entries("1 1 5"));
  }
}
