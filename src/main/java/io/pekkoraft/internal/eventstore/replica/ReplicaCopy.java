package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.Bytes;
import io.pekkoraft.internal.raft.persistence.DiskState;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;
import java.util.zip.CRC32C;

/**
 * A view of a replica as a sequence of bytes that can be read from any offset. It needs no file, so
 * a node whose disk is nearly full can still hand its replicas over. A first pass finds the length,
 * the checksum and the first key of each page; a page is read again when it is sent.
 *
 * <pre>
 *   copy  := frame(checkpoint), frame(StoredReplica), frame(Mutations)*, frame(nothing)
 *   frame := length (4 bytes), content
 * </pre>
 */
final class ReplicaCopy implements DiskState.Copy {

  /** The distance between indexed pages. The index takes about 10 KiB for each GiB. */
  private static final int INDEX_DISTANCE = 16 << 20;

  private final ReplicaView view;
  private final IntConsumer throttle;
  private final Page header;

  /** The smallest key that the page at an offset can have. */
  private final NavigableMap<Long, byte[]> index = new TreeMap<>();

  private final long length;
  private final int checksum;
  private Page current;

  /**
   * @param nextKey the smallest key that the next page can have
   */
  private record Page(long offset, byte[] bytes, byte[] nextKey) {
    long end() {
      return offset + bytes.length;
    }

    boolean isLast() {
      return bytes.length == Integer.BYTES;
    }
  }

  /**
   * @param throttle gets the size of each page that was read, and may pause or throw
   */
  ReplicaCopy(Bytes checkpoint, ReplicaView view, IntConsumer throttle) {
    this.view = view;
    this.throttle = throttle;
    // Without the range, equal replicas have equal copies, which another leader can resume.
    var stored = Bytes.wrap(view.stored().withRange(0).withCopy(true).encode());
    this.header = new Page(0, frames(checkpoint, stored), new byte[0]);
    this.current = header;
    var crc = new CRC32C();
    var page = header;
    crc.update(page.bytes());
    while (!page.isLast()) {
      if (index.isEmpty() || page.end() - index.lastKey() >= INDEX_DISTANCE) {
        index.put(page.end(), page.nextKey());
      }
      page = readPage(page.end(), page.nextKey());
      crc.update(page.bytes());
    }
    this.length = page.end();
    this.checksum = (int) crc.getValue();
  }

  private Page readPage(long offset, byte[] from) {
    var page = view.page(from);
    throttle.accept(page.puts().size());
    return new Page(offset, frames(page.puts().bytes()), page.nextKey());
  }

  private static byte[] frames(Bytes... contents) {
    var size = Arrays.stream(contents).mapToInt(content -> Integer.BYTES + content.size()).sum();
    var buffer = ByteBuffer.allocate(size);
    for (var content : contents) {
      content.copyTo(buffer.putInt(content.size()));
    }
    return buffer.array();
  }

  @Override
  public long length() {
    return length;
  }

  @Override
  public int checksum() {
    return checksum;
  }

  @Override
  public Bytes read(long offset, int maxBytes) {
    var result = ByteBuffer.allocate((int) Math.max(0, Math.min(maxBytes, length - offset)));
    while (result.hasRemaining()) {
      var position = offset + result.position();
      moveTo(position);
      var size = (int) Math.min(result.remaining(), current.end() - position);
      result.put(current.bytes(), (int) (position - current.offset()), size);
    }
    return Bytes.wrap(result.array());
  }

  private void moveTo(long position) {
    var indexed = index.floorEntry(position);
    if (indexed == null) {
      current = header;
    } else if (position < current.offset() || indexed.getKey() > current.offset()) {
      current = readPage(indexed.getKey(), indexed.getValue());
    }
    while (position >= current.end()) {
      current = readPage(current.end(), current.nextKey());
    }
  }

  @Override
  public void close() {
    view.close();
  }

  /** Reads a copy from its start, one page at a time. */
  static final class Reader {
    private final DataInputStream in;
    private final Bytes checkpoint;
    private final StoredReplica stored;

    Reader(InputStream in) throws IOException {
      this.in = new DataInputStream(in);
      this.checkpoint = Bytes.wrap(frame());
      this.stored = StoredReplica.decode(frame());
    }

    Bytes checkpoint() {
      return checkpoint;
    }

    StoredReplica stored() {
      return stored;
    }

    /** Passes on each key and its value, in ascending order. */
    void forEach(BiConsumer<byte[], byte[]> put) throws IOException {
      for (var page = frame(); page.length > 0; page = frame()) {
        new Mutations(Bytes.wrap(page)).requireWellFormed().forEach(put, key -> {});
      }
    }

    private byte[] frame() throws IOException {
      var size = in.readInt();
      var content = in.readNBytes(Math.max(0, size));
      if (content.length != size) {
        throw new EOFException("The copy ends within a frame of " + size + " bytes.");
      }
      return content;
    }
  }
}
