package metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static metadata.Protocol.NO_LEASE;

import io.pekkoraft.DiskMap;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import metadata.Protocol.Entry;

/**
 * Stores three tables in one {@link DiskMap}. The first byte of a key names its table:
 *
 * <pre>
 * 'e' key         revision, lease, value   the entries
 * 'l' lease       milliseconds to live     the leases
 * 'k' lease key   nothing                  the keys of each lease
 * </pre>
 */
record Tables(DiskMap map) {
  Optional<Entry> entry(String key) {
    return map.get(entryKey(key)).map(row -> decode(key, row));
  }

  Stream<Entry> entries(String prefix, String from) {
    return map.entries(entryKey(prefix), entryKey(from))
        .map(row -> decode(text(row.getKey(), 1), row.getValue()));
  }

  Tables with(Entry entry) {
    byte[] row =
        ByteBuffer.allocate(2 * Long.BYTES + entry.value().length)
            .putLong(entry.revision())
            .putLong(entry.lease())
            .put(entry.value())
            .array();
    DiskMap next = detached(entry.key()).put(entryKey(entry.key()), row);
    return new Tables(
        entry.lease() == NO_LEASE
            ? next
            : next.put(leaseKey('k', entry.lease(), entry.key()), new byte[0]));
  }

  Tables without(String key) {
    return new Tables(detached(key).remove(entryKey(key)));
  }

  Optional<Duration> timeToLive(long lease) {
    return map.get(leaseKey('l', lease, ""))
        .map(row -> Duration.ofMillis(ByteBuffer.wrap(row).getLong()));
  }

  List<String> keysOf(long lease) {
    return map.entries(leaseKey('k', lease, ""))
        .map(row -> text(row.getKey(), 1 + Long.BYTES))
        .toList();
  }

  Tables withLease(long lease, Duration timeToLive) {
    byte[] row = ByteBuffer.allocate(Long.BYTES).putLong(timeToLive.toMillis()).array();
    return new Tables(map.put(leaseKey('l', lease, ""), row));
  }

  Tables withoutLease(long lease) {
    return new Tables(map.remove(leaseKey('l', lease, "")));
  }

  /** Returns the map in which no lease has this key. */
  private DiskMap detached(String key) {
    long lease =
        map.get(entryKey(key))
            .map(row -> ByteBuffer.wrap(row).getLong(Long.BYTES))
            .orElse(NO_LEASE);
    return lease == NO_LEASE ? map : map.remove(leaseKey('k', lease, key));
  }

  private static Entry decode(String key, byte[] row) {
    ByteBuffer header = ByteBuffer.wrap(row);
    byte[] value = Arrays.copyOfRange(row, 2 * Long.BYTES, row.length);
    return new Entry(key, value, header.getLong(), header.getLong());
  }

  private static byte[] entryKey(String key) {
    return ("e" + key).getBytes(UTF_8);
  }

  private static byte[] leaseKey(char table, long lease, String key) {
    byte[] suffix = key.getBytes(UTF_8);
    return ByteBuffer.allocate(1 + Long.BYTES + suffix.length)
        .put((byte) table)
        .putLong(lease)
        .put(suffix)
        .array();
  }

  private static String text(byte[] bytes, int offset) {
    return new String(bytes, offset, bytes.length - offset, UTF_8);
  }
}
