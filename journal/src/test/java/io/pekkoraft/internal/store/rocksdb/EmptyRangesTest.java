package io.pekkoraft.internal.store.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Age;
import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Span;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that {@link EmptyRanges} lets scans skip ranges of deleted keys without missing a live key.
 * The tests scan a model of a database that never removes a tombstone, and count the tombstones
 * that the scans step over.
 */
@FullTier
class EmptyRangesTest {
  private static final int KEYS = 6_000;

  private final EmptyRanges ranges = new EmptyRanges();

  /** False is a tombstone. */
  private final NavigableMap<Integer, Boolean> keys = new TreeMap<>();

  private long passed;

  private static byte[] bytesOf(int key) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(key).array();
  }

  /** The lowest key of the model that is not below a bound. */
  private static int ceilingOf(byte[] bound) {
    return ByteBuffer.wrap(bound).getInt() + (bound.length > Integer.BYTES ? 1 : 0);
  }

  /** Reports its puts at once, and takes effect when the result is run. */
  private Runnable beginWrite(Map<Integer, Boolean> changes) {
    if (ranges.beginWrite()) {
      changes.forEach((key, isPut) ->
          Optional.of(key)
              .filter(it -> isPut)
              .map(EmptyRangesTest::bytesOf)
              .ifPresent(ranges::put));
    }
    return () -> {
      keys.putAll(changes);
      ranges.endWrite();
    };
  }

  private static Map<Integer, Boolean> changes(int from, int to, boolean isPut) {
    return IntStream.range(from, to).boxed().collect(Collectors.toMap(it -> it, it -> isPut));
  }

  private final class Snapshot {
    final NavigableMap<Integer, Boolean> content = new TreeMap<>(keys);
    final Age age = new Age(ranges.writesEnded(), ranges.writesBegun());

    List<Integer> scan(int from, int to, boolean isBackward, int limit) {
      var found = new ArrayList<Integer>();
      new JumpingScan(
              ranges,
              age,
              this::pass,
              (key, value) -> found.add(ceilingOf(key)) && found.size() < limit)
          .run(new Span(bytesOf(from), bytesOf(to), isBackward));

      var expected = part(from, to, isBackward).entrySet().stream().filter(Map.Entry::getValue);
      assertThat(found).isEqualTo(expected.limit(limit).map(Map.Entry::getKey).toList());
      return found;
    }

    NavigableMap<Integer, Boolean> part(int from, int to, boolean isBackward) {
      var part = content.subMap(from, true, to, false);
      return isBackward ? part.descendingMap() : part;
    }

    boolean pass(Span span, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
      var skipped = 0;
      for (var entry :
          part(ceilingOf(span.from()), ceilingOf(span.to()), span.isBackward()).entrySet()) {
        skipped = entry.getValue() ? 0 : skipped + 1;
        passed += entry.getValue() ? 0 : 1;
        if (maxSkipped != RocksScan.NO_LIMIT && skipped > maxSkipped) {
          return false;
        } else if (entry.getValue() && !visitor.test(bytesOf(entry.getKey()), new byte[0])) {
          break;
        }
      }
      return true;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("a scan of a queue passes only new tombstones, also behind a key that stays")
  void queue(boolean isBackward) {
    var end = 100_000;
    beginWrite(Map.of(isBackward ? end - 1 : 0, true)).run();
    for (var head = 1; head < 40_000; head += 1000) {
      var from = isBackward ? end - head - 1000 : head;
      var next = isBackward ? from - 1000 : from + 1000;
      beginWrite(changes(from, from + 1000, false)).run();
      beginWrite(changes(next, next + 1000, true)).run();
      passed = 0;

      new Snapshot().scan(0, end, isBackward, 10);
      assertThat(passed).isLessThan(1000 + 3 * JumpingScan.MAX_SKIPPED);
      passed = 0;
      new Snapshot().scan(0, end, isBackward, 10);
      assertThat(passed).isEqualTo(JumpingScan.MAX_SKIPPED + 1);
    }
  }

  @Test
  @DisplayName("no scan misses a key, however writes, old snapshots and directions interleave")
  void randomHistories() {
    var random = new Random(1);
    var snapshots = new ArrayList<>(List.of(new Snapshot(), new Snapshot(), new Snapshot()));
    Runnable underWay = () -> {};
    for (var step = 0; step < 20_000; step++) {
      var from = random.nextInt(KEYS);
      var choice = random.nextInt(10);
      if (choice < 2) {
        underWay.run();
        var isPut = random.nextInt(3) > 0;
        underWay = beginWrite(changes(from, from + 1 + random.nextInt(isPut ? 2 : 1000), isPut));
      } else if (choice == 2) {
        underWay.run();
        underWay = () -> {};
      } else if (choice == 3) {
        snapshots.set(random.nextInt(snapshots.size()), new Snapshot());
      } else {
        snapshots
            .get(random.nextInt(snapshots.size()))
            .scan(from, from + random.nextInt(KEYS), random.nextBoolean(), 1 + random.nextInt(6));
      }
    }
  }
}
