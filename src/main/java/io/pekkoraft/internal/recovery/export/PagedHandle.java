package io.pekkoraft.internal.recovery.export;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.PinnedHandle.Page;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Reads a read handle that another node may hold. An export moves forward in several places at
 * once: in the heads, and in the events and snapshots of the ids of each length. The latest pages
 * are kept, so it needs a round trip for each page, and not for each id. Not thread-safe.
 */
final class PagedHandle implements ReadHandle {
  static final int PAGE_BYTES = 32 << 10;
  private static final int MAX_PAGES = 64;
  private static final byte[] END = {-1};

  private final long lastBatch;
  private final Function<Bytes, Page> pageFrom;

  /** The most recently used first. */
  private final Deque<Range> ranges = new ArrayDeque<>();

  /** All keys from {@code from} up to but not including {@code to}. */
  private record Range(byte[] from, byte[] to, NavigableMap<byte[], byte[]> entries) {
    boolean covers(byte[] key) {
      return Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, to) < 0;
    }
  }

  /**
   * @param pageFrom reads at least {@link #PAGE_BYTES} from a key on, unless the data ends before
   */
  PagedHandle(long lastBatch, Function<Bytes, Page> pageFrom) {
    this.lastBatch = lastBatch;
    this.pageFrom = pageFrom;
  }

  @Override
  public long lastBatch() {
    return lastBatch;
  }

  @Override
  public Optional<byte[]> get(byte[] key) {
    return Optional.ofNullable(rangeAt(key).entries().get(key));
  }

  @Override
  public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    for (var next = from; Arrays.compareUnsigned(next, to) < 0; ) {
      var range = rangeAt(next);
      for (var entry : range.entries().subMap(next, to).entrySet()) {
        if (!visitor.test(entry.getKey(), entry.getValue())) {
          return;
        }
      }
      next = range.to();
    }
  }

  @Override
  public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    throw new UnsupportedOperationException("Pages are read in ascending order.");
  }

  private Range rangeAt(byte[] key) {
    var range = ranges.stream().filter(it -> it.covers(key)).findFirst().orElseGet(() -> read(key));
    if (!ranges.remove(range) && ranges.size() == MAX_PAGES) {
      ranges.removeLast();
    }
    ranges.addFirst(range);
    return range;
  }

  private Range read(byte[] from) {
    var page = pageFrom.apply(Bytes.wrap(from));
    var entries = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
    page.puts().forEach(entries::put, entries::remove);
    var isLast = page.puts().size() < PAGE_BYTES;
    return new Range(from, isLast ? END : page.nextKey().toArray(), entries);
  }
}
