package io.pekkoraft.internal.store.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.store.replica.ReadHandle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the names in an index, and perhaps some whose entries are all deleted. The entries of a
 * name may begin with millions of deleted keys, which each page of a query would otherwise pass.
 */
final class IndexNames {
  private static final int MAX_SKIPPED_BY_PROBE = 8;

  /** The kind of the index and the length of the name. */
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
        handle.scan(from, end, this::take); // A compaction has changed the answers of the probes.
      }
    }
    return found != null;
  }

  private boolean take(byte[] key, byte[] value) {
    found = Keys.nameOf(key);
    return false;
  }

  /** Bisects for the name of the key at which a probe gives up. */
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

  /** The highest continuation of {@code prefix} that a probe reaches. */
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
