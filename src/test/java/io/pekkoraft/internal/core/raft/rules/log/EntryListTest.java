package io.pekkoraft.internal.core.raft.rules.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryListTest {
  private static final int STEPS = 300;

  private EntryList list = new EntryList();

  /** The same entries in an ordinary list. */
  private List<LogEntry> expected = new ArrayList<>();

  private Random random;
  private long term = 1;

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  @DisplayName("after random changes, the list has the same entries as an ordinary list")
  void equalsAnOrdinaryList(long seed) {
    random = new Random(seed);
    for (var step = 0; step < STEPS; step++) {
      changeRandomly();
      assertThat(list).isEqualTo(expected);
      assertThat(list.bytes()).isEqualTo(packedSize(expected));
      assertThat(IntStream.range(0, list.size()).mapToObj(list::term))
          .isEqualTo(expected.stream().map(LogEntry::term).toList());
      checkSkips();
      if (!expected.isEmpty()) {
        checkPack();
      }
    }
  }

  private void changeRandomly() {
    switch (random.nextInt(6)) {
      case 0, 1 -> {
        var entry = randomEntry();
        list.add(entry);
        expected.add(entry);
      }
      case 2, 3 -> {
        var entries = IntStream.range(0, random.nextInt(6)).mapToObj(i -> randomEntry()).toList();
        list.add(EntryBatch.unpack(EntryBatch.pack(entries).packed()));
        expected.addAll(entries);
      }
      case 4 -> slice(random.nextInt(expected.size() / 4 + 1), expected.size());
      default -> slice(0, expected.size() - random.nextInt(expected.size() / 4 + 1));
    }
  }

  private void slice(int from, int to) {
    list = list.slice(from, to);
    expected = new ArrayList<>(expected.subList(from, to));
  }

  private LogEntry randomEntry() {
    term += random.nextInt(2);
    return random.nextInt(5) == 0
        ? LogEntry.skip(Term.of(term), LogIndex.of(1 + random.nextInt(100)))
        : LogEntry.command(Term.of(term), Bytes.wrap(new byte[random.nextInt(20)]));
  }

  private void checkSkips() {
    var found = new ArrayList<LogEntry>();
    list.forEach(
        LogEntry.Kind.SKIP,
        (entry, slot) -> {
          assertThat(entry).isEqualTo(expected.get(slot));
          found.add(entry);
        });
    assertThat(found)
        .isEqualTo(expected.stream().filter(e -> e.kind() == LogEntry.Kind.SKIP).toList());
  }

  private void checkPack() {
    var from = random.nextInt(expected.size());
    var to = from + 1 + random.nextInt(expected.size() - from);
    var maxBytes = random.nextInt(200);

    var packed = list.pack(from, to, maxBytes);

    var end = from + packed.size();
    assertThat(packed.entries()).isNotEmpty().isEqualTo(expected.subList(from, end));
    assertThat(packed).isEqualTo(EntryBatch.pack(expected.subList(from, end)));
    if (packed.size() > 1) {
      assertThat(packed.packed().size()).isLessThanOrEqualTo(maxBytes);
    }
    if (end < to) {
      assertThat(packedSize(expected.subList(from, end + 1))).isGreaterThan(maxBytes);
    }
  }

  private static long packedSize(List<LogEntry> entries) {
    return entries.stream().mapToLong(LogEntry::packedSize).sum();
  }
}
