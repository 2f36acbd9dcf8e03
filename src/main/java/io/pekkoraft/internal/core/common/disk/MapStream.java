package io.pekkoraft.internal.core.common.disk;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOError;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The whole content of a {@link LayeredMap} as bytes, for another peer or a backup. Both sides
 * check the entries against the sum that the handlers' changes have produced, so data that a store
 * has lost or corrupted does not spread.
 *
 * <pre>
 *   magic     4 bytes
 *   sum       the {@link ContentSum}, which includes the number of entries
 *   entries   in the order of their keys: the key and the value, each after its 4-byte size
 * </pre>
 */
public final class MapStream {
  /** "MAP1" */
  public static final int MAGIC = 0x4D415031;

  private static final int BUFFER_BYTES = 64 << 10;
  private static final int BATCH_BYTES = 4 << 20;
  private static final int ENTRY_BYTES = 64;

  private MapStream() {}

  private interface Sink {
    void add(byte[] key, byte[] value) throws IOException;
  }

  public static void write(LayeredMap map, OutputStream out) throws IOException {
    var data = new DataOutputStream(new BufferedOutputStream(out, BUFFER_BYTES));
    data.writeInt(MAGIC);
    map.sum().writeTo(data);
    var written = ContentSum.EMPTY;
    try {
      for (var entries = map.entriesFrom(new byte[0]).iterator(); entries.hasNext(); ) {
        var entry = entries.next();
        writeSized(entry.getKey(), data);
        writeSized(entry.getValue(), data);
        written = written.plus(entry.getKey(), entry.getValue());
      }
    } catch (IOError e) {
      throw new IOException(e.getMessage(), e);
    }
    if (!written.equals(map.sum())) {
      map.store().suspect();
    }
    written.require(map.sum());
    data.flush();
  }

  private static void writeSized(byte[] bytes, DataOutputStream out) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  /** Reads a map into memory. */
  public static LayeredMap read(InputStream in) throws IOException {
    LayeredMap[] map = {LayeredMap.empty()};
    readEntries(afterMagic(in), (key, value) -> map[0] = map[0].with(key, value));
    return map[0];
  }

  public static void verify(InputStream in) throws IOException {
    readEntries(afterMagic(in), (_, _) -> {});
  }

  private static DataInputStream afterMagic(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    if (data.readInt() != MAGIC) {
      throw new IOException("The snapshot does not hold the content of a DiskMap.");
    }
    return data;
  }

  /** Writes the entries that follow {@link #MAGIC} to an empty store, and syncs it. */
  public static ContentSum copy(DataInputStream in, KeyValueStore target) throws IOException {
    List<Map.Entry<byte[], byte @Nullable []>> batch = new ArrayList<>();
    long[] bytes = {0};
    ContentSum sum =
        readEntries(
            in,
            (key, value) -> {
              if (bytes[0] >= BATCH_BYTES) {
                target.write(List.copyOf(batch));
                batch.clear();
                bytes[0] = 0;
              }
              batch.add(StoreLayout.change(StoreLayout.keyOf(key), value));
              bytes[0] += key.length + value.length + ENTRY_BYTES;
            });
    target.write(batch);
    target.sync();
    return sum;
  }

  private static ContentSum readEntries(DataInputStream in, Sink sink) throws IOException {
    var announced = ContentSum.readFrom(in);
    var read = ContentSum.EMPTY;
    while (read.count() < announced.count()) {
      byte[] key = readSized(in);
      byte[] value = readSized(in);
      read = read.plus(key, value);
      sink.add(key, value);
    }
    if (!read.equals(announced)) {
      throw new IOException("The snapshot is corrupt: its entries do not match their checksum.");
    }
    return read;
  }

  private static byte[] readSized(DataInputStream in) throws IOException {
    int size = in.readInt();
    byte[] bytes = in.readNBytes(Math.max(0, size));
    if (bytes.length != size) {
      throw new EOFException("The snapshot is corrupt: an entry of " + size + " bytes is cut off.");
    }
    return bytes;
  }
}
