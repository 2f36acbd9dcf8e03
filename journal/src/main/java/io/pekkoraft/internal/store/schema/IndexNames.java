package io.pekkoraft.internal.store.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.store.replica.ReadHandle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the names in a {@link FeedIndex}, such as all entity types. The key of an index entry
 * consists of the kind of index, the length of the name, the name, and an offset, so the entries of
 * one name are adjacent. The result may include names whose entries have all been deleted.
 *
 * <p>A query for all events needs this list for every page. The obvious method is to read the first
 * entry of a name, and then to seek past all entries of that name. But the entries of a name may
 * start with millions of deleted keys, which RocksDB would have to skip one by one until they are
 * compacted. This class therefore gives up on a long run of deleted keys. It takes the name from
 * one of these keys instead, which is enough to seek past the name.
 *
 * <p>A scan does not report deleted keys, so the class finds that name by bisection. It runs
 * <em>probes</em>, which are scans that give up after a few deleted keys, with different upper
 * bounds. A probe reaches its bound only if the bound is not beyond the key at which the probes
 * give up.
 */
final class IndexNames {
  private static final int MAX_SKIPPED_BY_PROBE = 8;

  /**
   * The size of the start of an index key: one byte for the kind of index, and two bytes for the
   * length of the name.
   */
  private static final int HEADER_BYTES = 3;

  private final ReadHandle handle;
  private final byte[] end;
  private byte[] from;
  private @Nullable String found;

  private IndexNames(ReadHandle handle, FeedIndex index) {
    this.handle = handle;
    this.from = new byte[] {(byte) index.kind()};
    this.end = Keys.endOf(from);
  }

  static List<String> of(ReadHandle handle, FeedIndex index) {
    var names = new ArrayList<String>();
    for (var scan = new IndexNames(handle, index); scan.findNext(); ) {
      names.add(scan.found);
      scan.from = Keys.indexEntry(index, scan.found, Long.MAX_VALUE);
    }
    return names;
  }

  private boolean findNext() {
    found = null;
    if (!handle.tryScan(from, end, IndexScan.MAX_SKIPPED, this::take)) {
      findDeleted();
      if (found == null) {
        // The bisection has failed, which can happen if a compaction changes the results of the
        // probes. Fall back to an unlimited scan.
        handle.scan(from, end, this::take);
      }
    }
    return found != null;
  }

  private boolean take(byte[] key, byte[] value) {
    found = Keys.nameOf(key);
    return false;
  }

  /**
   * Uses bisection to find the name in the deleted key at which a probe gives up, and stores the
   * name in {@link #found}. Leaves the field null if no name is found.
   */
  private void findDeleted() {
    var header = extend(Arrays.copyOf(from, 1), HEADER_BYTES);
    var length = Short.toUnsignedInt(ByteBuffer.wrap(header).getShort(1));
    if (length <= Keys.MAX_NAME_BYTES) {
      var prefix = extend(header, HEADER_BYTES + length);
      var first = Arrays.copyOf(prefix, prefix.length + Long.BYTES);
      var name = Keys.nameOf(first);
      if (Arrays.equals(
              name.getBytes(UTF_8), Arrays.copyOfRange(prefix, HEADER_BYTES, prefix.length))
          && Arrays.compareUnsigned(first, from) > 0
          && isEmptyBefore(first)) {
        found = name;
      }
    }
  }

  /**
   * Extends {@code prefix} bit by bit to {@code length} bytes. Returns the highest key of that
   * length and prefix that a probe can have as its upper bound without giving up or finding an
   * entry.
   */
  private byte[] extend(byte[] prefix, int length) {
    var key = Arrays.copyOf(prefix, length);
    for (var bit = prefix.length * Byte.SIZE; bit < length * Byte.SIZE; bit++) {
      var higher = key.clone();
      higher[bit / Byte.SIZE] |= (byte) (0x80 >> bit % Byte.SIZE);
      if (isEmptyBefore(higher)) {
        key = higher;
      }
    }
    return key;
  }

  private boolean isEmptyBefore(byte[] key) {
    return Arrays.compareUnsigned(key, from) <= 0
        || handle.tryScan(from, key, MAX_SKIPPED_BY_PROBE, this::take) && found == null;
  }
}
