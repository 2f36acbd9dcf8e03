package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry.Kind;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of consecutive log entries, serialized into one byte array. Entries are written to the
 * journal, sent to followers and normally held in memory in this form. A batch creates a {@link
 * LogEntry} object only when an entry is read, because a log may hold millions of entries.
 *
 * <p>A <em>slot</em> is the zero-based position of an entry within the batch. In the layout below,
 * sizes are in bytes, and {@code stamp} is the optional {@link EntryTimestamp}.
 *
 * <pre>
 *   entry   := term (8 bytes) kind (1) size (4) stamp? payload (size)     all big endian
 *   stamp   := elapsed (8) wall clock (8)       if the highest bit of the kind is set
 *   batch   := entry*
 * </pre>
 */
public final class EntryBatch implements Iterable<LogEntry> {
  public static final EntryBatch EMPTY = new EntryBatch(Bytes.EMPTY, new int[0], 0);

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  /** The byte offset of the kind field within a serialized entry. */
  private static final int KIND_OFFSET = Long.BYTES;

  private static final int SIZE_OFFSET = KIND_OFFSET + 1;

  /** The flag in an entry's kind byte that is set if the entry has a timestamp. */
  private static final int STAMPED = 0x80;

  /**
   * The {@code starts} array of a batch with a single entry. All such batches share this array to
   * save memory, because a log may hold millions of them.
   */
  private static final int[] SINGLE_ENTRY_STARTS = {0};

  private final Bytes packed;

  /** The byte offset of each entry in {@link #packed}. */
  private final int[] starts;

  /**
   * A bit set of the entry kinds that occur in this batch (see {@link #bit}), which lets a search
   * for one kind skip the whole batch. A slice inherits the set of the original batch, so the set
   * may include kinds that no entry has.
   */
  private final int kinds;

  private EntryBatch(Bytes packed, int[] starts, int kinds) {
    this.packed = packed;
    this.starts = starts.length == 1 ? SINGLE_ENTRY_STARTS : starts;
    this.kinds = kinds;
  }

  public static EntryBatch pack(Collection<LogEntry> entries) {
    if (entries.isEmpty()) {
      return EMPTY;
    }
    var starts = new int[entries.size()];
    var count = 0;
    var size = 0;
    var kinds = 0;
    for (var entry : entries) {
      starts[count++] = size;
      size = Math.addExact(size, entry.packedSize());
      kinds |= bit(entry.kind());
    }
    var buffer = ByteBuffer.allocate(size);
    for (var entry : entries) {
      write(entry, buffer);
    }
    return new EntryBatch(Bytes.wrap(buffer.array()), starts, kinds);
  }

  private static void write(LogEntry entry, ByteBuffer buffer) {
    var stamp = entry.stamp();
    buffer
        .putLong(entry.term().value())
        .put((byte) (entry.kind().code() | (stamp == null ? 0 : STAMPED)))
        .putInt(entry.payload().size());
    if (stamp != null) {
      buffer.putLong(stamp.elapsedMillis()).putLong(stamp.wallMillis());
    }
    entry.payload().copyTo(buffer);
  }

  public static EntryBatch of(LogEntry... entries) {
    return pack(List.of(entries));
  }

  /**
   * Creates a batch from the bytes that {@link #packed()} returned.
   *
   * @throws IllegalArgumentException if the bytes are not valid entries, or if the terms of the
   *     entries decrease
   */
  public static EntryBatch unpack(Bytes packed) {
    if (packed.size() == 0) {
      return EMPTY;
    }
    var buffer = ByteBuffer.wrap(packed.array(), packed.offset(), packed.size());
    var starts = new int[1];
    var count = 0;
    var kinds = 0;
    var lastTerm = 0L;
    while (buffer.hasRemaining()) {
      if (buffer.remaining() < LogEntry.HEADER_BYTES) {
        throw new IllegalArgumentException(
            "A batch of " + packed.size() + " bytes ends within the header of an entry.");
      }
      if (count == starts.length) {
        starts = Arrays.copyOf(starts, Math.max(16, 2 * count));
      }
      starts[count++] = buffer.position() - packed.offset();
      lastTerm = requireNotDecreasing(lastTerm, buffer.getLong());
      var kindByte = buffer.get();
      kinds |= bit(kindOf(kindByte));
      skipPayload(buffer, stampBytes(kindByte));
    }
    return new EntryBatch(packed, Arrays.copyOf(starts, count), kinds);
  }

  private static long requireNotDecreasing(long previous, long term) {
    if (term < previous) {
      throw new IllegalArgumentException(
          "The terms in a batch decrease from " + previous + " to " + term + ".");
    }
    return term;
  }

  private static Kind kindOf(byte kindByte) {
    return Kind.ofCode((byte) (kindByte & (STAMPED - 1)));
  }

  private static int stampBytes(byte kindByte) {
    return (kindByte & STAMPED) == 0 ? 0 : EntryTimestamp.BYTES;
  }

  private static void skipPayload(ByteBuffer buffer, int stampBytes) {
    var size = buffer.getInt();
    var left = buffer.remaining() - stampBytes;
    if (size < 0 || size > left) {
      throw new IllegalArgumentException(
          "An entry has a payload size of "
              + size
              + " bytes, but only "
              + Math.max(0, left)
              + " bytes are left.");
    }
    buffer.position(buffer.position() + stampBytes + size);
  }

  private static int bit(Kind kind) {
    return 1 << kind.code();
  }

  /** Concatenates consecutive batches into a single batch. */
  public static EntryBatch concat(List<EntryBatch> batches) {
    if (batches.size() == 1) {
      return batches.get(0);
    }
    var size = 0;
    var count = 0;
    for (var batch : batches) {
      size = Math.addExact(size, batch.packed.size());
      count += batch.size();
    }
    var buffer = ByteBuffer.allocate(size);
    var starts = new int[count];
    var next = 0;
    var kinds = 0;
    for (var batch : batches) {
      for (var start : batch.starts) {
        starts[next++] = buffer.position() + start;
      }
      kinds |= batch.kinds;
      batch.packed.copyTo(buffer);
    }
    return new EntryBatch(Bytes.wrap(buffer.array()), starts, kinds);
  }

  /** Returns a batch without the first {@code count} entries of this batch. */
  public EntryBatch drop(int count) {
    return slice(count, size());
  }

  /**
   * Returns a batch with the entries from slot {@code from} (inclusive) to slot {@code to}
   * (exclusive). The result shares its bytes with this batch.
   */
  EntryBatch slice(int from, int to) {
    if (from == 0 && to == size()) {
      return this;
    }
    if (from == to) {
      return EMPTY;
    }
    var start = starts[from];
    var sliceStarts = new int[to - from];
    for (var i = from; i < to; i++) {
      sliceStarts[i - from] = starts[i] - start;
    }
    var bytes = new Bytes(packed.array(), packed.offset() + start, end(to - 1) - start);
    return new EntryBatch(bytes, sliceStarts, kinds);
  }

  /**
   * Returns the end slot (exclusive) of the longest slice that starts at {@code from}, ends at or
   * before {@code to}, and has at most {@code maxBytes} bytes.
   */
  int endOfSlice(int from, int to, int maxBytes) {
    var limit = (long) starts[from] + maxBytes;
    if (end(to - 1) <= limit) {
      return to;
    }
    // The exclusive end is the last slot that starts at or before the limit, because each entry
    // ends where the next entry starts. Without an exact match, the insertion point is -found - 1,
    // and the exclusive end is the slot before it.
    var found = Arrays.binarySearch(starts, from, to, (int) limit);
    return found >= 0 ? found : -found - 2;
  }

  /** The byte offset in {@link #packed} just after the entry at {@code slot}. */
  private int end(int slot) {
    return slot + 1 == size() ? packed.size() : starts[slot + 1];
  }

  /** Creates a {@link LogEntry} for the entry at {@code slot}, without copying the payload. */
  LogEntry entry(int slot) {
    var size = (int) INT.get(packed.array(), arrayOffset(slot) + SIZE_OFFSET);
    var payload = new Bytes(packed.array(), packed.offset() + end(slot) - size, size);
    return new LogEntry(term(slot), kind(slot), payload, stamp(slot));
  }

  private @Nullable EntryTimestamp stamp(int slot) {
    if (stampBytes(packed.array()[arrayOffset(slot) + KIND_OFFSET]) == 0) {
      return null;
    }
    var offset = arrayOffset(slot) + LogEntry.HEADER_BYTES;
    return new EntryTimestamp(
        (long) LONG.get(packed.array(), offset),
        (long) LONG.get(packed.array(), offset + Long.BYTES));
  }

  /** Returns the last entry timestamp in this batch, or empty if no entry has a timestamp. */
  public Optional<EntryTimestamp> lastStamp() {
    for (var slot = size() - 1; slot >= 0; slot--) {
      var stamp = stamp(slot);
      if (stamp != null) {
        return Optional.of(stamp);
      }
    }
    return Optional.empty();
  }

  /** Returns the term of the entry at {@code slot}, the zero-based position within this batch. */
  public Term term(int slot) {
    return new Term((long) LONG.get(packed.array(), arrayOffset(slot)));
  }

  private Kind kind(int slot) {
    return kindOf(packed.array()[arrayOffset(slot) + KIND_OFFSET]);
  }

  private int arrayOffset(int slot) {
    return packed.offset() + starts[slot];
  }

  /**
   * Calls {@code action} for each entry of the given kind, passing the entry and its zero-based
   * position within this batch.
   */
  public void forEach(Kind kind, ObjIntConsumer<LogEntry> action) {
    if ((kinds & bit(kind)) == 0) {
      return;
    }
    for (var i = 0; i < size(); i++) {
      if (kind(i) == kind) {
        action.accept(entry(i), i);
      }
    }
  }

  /**
   * Returns a batch in which each entry of the given kind is replaced with the result of {@code
   * replacement}.
   */
  EntryBatch replace(Kind kind, UnaryOperator<LogEntry> replacement) {
    return (kinds & bit(kind)) == 0
        ? this
        : pack(
            entries().stream()
                .map(entry -> entry.kind() == kind ? replacement.apply(entry) : entry)
                .toList());
  }

  public List<LogEntry> entries() {
    return new AbstractList<>() {
      @Override
      public LogEntry get(int slot) {
        return entry(slot);
      }

      @Override
      public int size() {
        return starts.length;
      }
    };
  }

  public int size() {
    return starts.length;
  }

  public boolean isEmpty() {
    return starts.length == 0;
  }

  /** The serialized entries. */
  public Bytes packed() {
    return packed;
  }

  @Override
  public Iterator<LogEntry> iterator() {
    return entries().iterator();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof EntryBatch that && packed.equals(that.packed);
  }

  @Override
  public int hashCode() {
    return packed.hashCode();
  }

  @Override
  public String toString() {
    return size() + " entries";
  }
}
