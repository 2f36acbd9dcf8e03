package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry.Kind;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;

/**
 * The list in which a {@link RaftLog} holds its entries in memory. The entries are serialized into
 * {@link EntryBatch} objects, so that all entries of a batch share a few heap objects. An entry
 * that is added individually stays an ordinary object until an operation packs it into a batch.
 *
 * <p>A <em>slot</em> is the zero-based position of an entry in this list, as opposed to its log
 * index.
 */
public final class EntryList extends AbstractList<LogEntry> implements RandomAccess {
  /**
   * The approximate heap overhead of an entry that has not been packed into a batch yet, in bytes.
   */
  private static final int ENTRY_OBJECT_BYTES = 64;

  /** The approximate heap overhead of a batch, in bytes. */
  private static final int BATCH_OBJECT_BYTES = 112;

  /**
   * The default maximum size of a batch, in bytes. The size is limited because the memory of a
   * batch is freed only when all its entries are discarded.
   */
  private static final int DEFAULT_MAX_BATCH_BYTES = 1024 * 1024;

  private static final Part EMPTY_PART = new Part(0, EntryBatch.EMPTY);

  private final List<Part> parts = new ArrayList<>();

  /** The number of entries in {@link #parts}. */
  private int packedCount;

  /**
   * The newest entries, which follow the entries in {@link #parts} and have not been packed into a
   * batch yet.
   */
  private final List<LogEntry> unpacked = new ArrayList<>();

  private long bytes;

  /** The part that was read last. It is cached because entries are mostly read in order. */
  private Part lastRead = EMPTY_PART;

  /**
   * A batch and its position in the list.
   *
   * @param start the slot of the first entry of {@code batch}
   */
  private record Part(int start, EntryBatch batch) {
    int end() {
      return start + batch.size();
    }

    boolean contains(int slot) {
      return start <= slot && slot < end();
    }
  }

  public static EntryList of(Collection<LogEntry> entries) {
    var list = new EntryList();
    list.addAll(entries);
    return list;
  }

  @Override
  public int size() {
    return packedCount + unpacked.size();
  }

  /** The size of all entries when serialized, in bytes. */
  long bytes() {
    return bytes;
  }

  /** The approximate heap size of all entries, in bytes. */
  long heapBytes() {
    return bytes
        + (long) Integer.BYTES * packedCount
        + (long) BATCH_OBJECT_BYTES * parts.size()
        + (long) ENTRY_OBJECT_BYTES * unpacked.size();
  }

  @Override
  public boolean add(LogEntry entry) {
    unpacked.add(entry);
    bytes += entry.packedSize();
    return true;
  }

  /** Adds the entries of a batch without copying its bytes. */
  public void add(EntryBatch batch) {
    packAll(DEFAULT_MAX_BATCH_BYTES);
    addPart(batch);
    bytes += batch.packed().size();
  }

  private void addPart(EntryBatch batch) {
    if (!batch.isEmpty()) {
      parts.add(new Part(packedCount, batch));
      packedCount += batch.size();
    }
  }

  @Override
  public LogEntry get(int slot) {
    if (slot >= packedCount) {
      return unpacked.get(slot - packedCount);
    }
    var part = partAt(slot);
    return part.batch.entry(slot - part.start);
  }

  Term term(int slot) {
    if (slot >= packedCount) {
      return unpacked.get(slot - packedCount).term();
    }
    var part = partAt(slot);
    return part.batch.term(slot - part.start);
  }

  private Part partAt(int slot) {
    if (lastRead.contains(slot)) {
      return lastRead;
    }
    var low = 0;
    var high = parts.size() - 1;
    while (low < high) {
      var middle = (low + high) >>> 1;
      if (parts.get(middle).end() <= slot) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    lastRead = parts.get(low);
    return lastRead;
  }

  /**
   * Calls {@code action} for each entry of the given kind, passing the entry and its zero-based
   * position in this list.
   */
  void forEach(Kind kind, ObjIntConsumer<LogEntry> action) {
    packAll(DEFAULT_MAX_BATCH_BYTES);
    for (var part : parts) {
      part.batch.forEach(kind, (entry, i) -> action.accept(entry, part.start + i));
    }
  }

  /**
   * Returns a new list in which each entry of the given kind is replaced with the result of {@code
   * replacement}.
   */
  public EntryList replace(Kind kind, UnaryOperator<LogEntry> replacement) {
    packAll(DEFAULT_MAX_BATCH_BYTES);
    var replaced = new EntryList();
    parts.forEach(part -> replaced.add(part.batch.replace(kind, replacement)));
    return replaced;
  }

  /**
   * Returns a new list with the entries from slot {@code from} (inclusive) to slot {@code to}
   * (exclusive).
   */
  public EntryList slice(int from, int to) {
    var slice = new EntryList();
    for (var part : parts) {
      var first = Math.max(from, part.start);
      var end = Math.min(to, part.end());
      if (first < end) {
        slice.add(part.batch.slice(first - part.start, end - part.start));
      }
    }
    if (to > packedCount) {
      slice.addAll(unpacked.subList(Math.max(from - packedCount, 0), to - packedCount));
    }
    return slice;
  }

  /**
   * Returns the entries from slot {@code from} (inclusive) to slot {@code to} (exclusive) as one
   * batch. If these entries exceed {@code maxBytes}, the batch contains as many entries as fit, but
   * at least one entry.
   */
  EntryBatch pack(int from, int to, int maxBytes) {
    if (to > packedCount) {
      packAll(maxBytes);
    }
    var batches = new ArrayList<EntryBatch>();
    var freeBytes = maxBytes;
    var next = from;
    while (next < to) {
      var part = partAt(next);
      var first = next - part.start;
      var wantedEnd = Math.min(to, part.end()) - part.start;
      var end = part.batch.endOfSlice(first, wantedEnd, freeBytes);
      if (end == first && batches.isEmpty()) {
        end++;
      }
      if (end > first) {
        batches.add(part.batch.slice(first, end));
      }
      if (end < wantedEnd) {
        break;
      }
      freeBytes = Math.max(0, freeBytes - batches.get(batches.size() - 1).packed().size());
      next = part.start + end;
    }
    return EntryBatch.concat(batches);
  }

  /**
   * Moves the {@link #unpacked} entries into batches of at most {@code maxBytes} bytes. An entry
   * that exceeds this limit gets a batch of its own.
   */
  private void packAll(int maxBytes) {
    var from = 0;
    while (from < unpacked.size()) {
      var to = from;
      var size = 0L;
      while (to < unpacked.size()
          && (to == from || size + unpacked.get(to).packedSize() <= maxBytes)) {
        size += unpacked.get(to).packedSize();
        to++;
      }
      addPart(EntryBatch.pack(unpacked.subList(from, to)));
      from = to;
    }
    unpacked.clear();
  }
}
