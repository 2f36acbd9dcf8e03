package io.pekkoraft.internal.core.common.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The keys in a {@link KeyValueStore}, and the checks that reveal a store that breaks its contract.
 *
 * <pre>
 *   00       the marker: the {@link ContentSum} and the checksum of the metadata
 *   00 01    the metadata: the log position, the sessions and the timers
 *   00 02 n  the {@link Attachment} with the 8-byte number n
 *   01 key   an entry of the map
 *   FF       the marker again
 * </pre>
 *
 * <p>Each batch begins and ends with the marker, so the markers differ if a crash has torn it.
 */
public final class StoreLayout {
  private static final byte[] FIRST_MARKER = {0};
  private static final byte[] METADATA = {0, 1};
  private static final byte ENTRY = 1;
  private static final byte[] LAST_MARKER = {(byte) 0xFF};
  private static final int PAGE_BYTES = 1 << 20;

  /** Limits a small page, so that a reader of a few large values does not load many more. */
  private static final int PAGE_BYTES_PER_ENTRY = 4 << 10;

  private StoreLayout() {}

  /** What the last complete batch has recorded. */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  public record Flushed(ContentSum sum, byte[] metadata) {
    private byte[] marker() {
      return ByteBuffer.allocate(3 * Long.BYTES)
          .putLong(sum.count())
          .putLong(sum.hash())
          .putLong(ContentSum.crc(metadata))
          .array();
    }
  }

  /** A part of the metadata that is kept across flushes. A null {@code value} deletes it. */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  public record Attachment(long number, byte @Nullable [] value) {}

  static byte[] keyOfAttachment(long number) {
    return ByteBuffer.allocate(2 + Long.BYTES).putShort((short) 2).putLong(number).array();
  }

  static byte[] keyOf(byte[] key) {
    var stored = new byte[key.length + 1];
    stored[0] = ENTRY;
    System.arraycopy(key, 0, stored, 1, key.length);
    return stored;
  }

  static Map.Entry<byte[], byte @Nullable []> change(byte[] storedKey, byte @Nullable [] value) {
    return new AbstractMap.SimpleImmutableEntry<byte[], byte @Nullable []>(storedKey, value);
  }

  /**
   * Writes the changes of a map together with {@code flushed}, and syncs them.
   *
   * @return a view of the result
   */
  static KeyValueStore.View flush(
      KeyValueStore store, List<Map.Entry<byte[], byte @Nullable []>> changes, Flushed flushed)
      throws IOException {
    byte[] marker = flushed.marker();
    List<Map.Entry<byte[], byte @Nullable []>> batch = new ArrayList<>(changes.size() + 3);
    batch.add(change(FIRST_MARKER, marker));
    batch.add(change(METADATA, flushed.metadata()));
    batch.addAll(changes);
    batch.add(change(LAST_MARKER, marker));
    try (var before = store.view()) {
      byte[] former = before.get(FIRST_MARKER);
      store.write(batch);
      require(Arrays.equals(former, before.get(FIRST_MARKER)), "a view shows a later write");
    }
    store.sync();
    try (var after = store.view()) {
      require(Arrays.equals(marker, after.get(LAST_MARKER)), "a view lacks an earlier write");
      require(
          startsAt(after, FIRST_MARKER) && startsAt(after, LAST_MARKER) && endsWithMarker(after),
          "a scan does not start at its key, or does not compare keys as unsigned bytes");
    }
    return store.view();
  }

  private static boolean startsAt(KeyValueStore.View view, byte[] key) throws IOException {
    var found = new ArrayList<byte[]>();
    view.scan(key, (first, _) -> !found.add(first));
    return found.size() == 1 && Arrays.equals(found.getFirst(), key);
  }

  private static boolean endsWithMarker(KeyValueStore.View view) throws IOException {
    var found = new ArrayList<byte[]>();
    view.scan(new byte[] {ENTRY + 1}, (key, _) -> found.add(key) && found.size() < 2);
    return found.size() == 1 && Arrays.equals(found.getFirst(), LAST_MARKER);
  }

  /** Returns what the store holds, or empty if it has no complete batch as its last one. */
  static Optional<Flushed> read(KeyValueStore.View view) throws IOException {
    byte[] marker = view.get(FIRST_MARKER);
    byte[] metadata = view.get(METADATA);
    if (marker == null || marker.length != 3 * Long.BYTES || metadata == null) {
      return Optional.empty();
    }
    var fields = ByteBuffer.wrap(marker);
    var flushed = new Flushed(new ContentSum(fields.getLong(), fields.getLong()), metadata);
    return Arrays.equals(marker, flushed.marker()) && Arrays.equals(marker, view.get(LAST_MARKER))
        ? Optional.of(flushed)
        : Optional.empty();
  }

  /**
   * Returns the next entries of the map, starting at {@code from}.
   *
   * @return at most {@code maxCount} entries, and an empty list only if none is left
   */
  static List<Map.Entry<byte[], byte[]>> page(KeyValueStore.View view, byte[] from, int maxCount)
      throws IOException {
    var page = new ArrayList<Map.Entry<byte[], byte[]>>();
    long[] bytes = {0};
    long maxBytes = Math.min(PAGE_BYTES, (long) maxCount * PAGE_BYTES_PER_ENTRY);
    view.scan(
        keyOf(from),
        (key, value) -> {
          if (key.length == 0 || key[0] != ENTRY) {
            return false;
          }
          page.add(Map.entry(Arrays.copyOfRange(key, 1, key.length), value));
          bytes[0] += key.length + value.length;
          return page.size() < maxCount && bytes[0] < maxBytes;
        });
    for (int i = 0; i < page.size(); i++) {
      int order =
          Arrays.compareUnsigned(page.get(i).getKey(), i == 0 ? from : page.get(i - 1).getKey());
      require(order > 0 || (order == 0 && i == 0), "a scan returns keys out of order");
    }
    return page;
  }

  private static void require(boolean isKept, String breach) throws IOException {
    if (!isKept) {
      throw new IOException("The application's DiskStore is faulty: " + breach + ".");
    }
  }
}
