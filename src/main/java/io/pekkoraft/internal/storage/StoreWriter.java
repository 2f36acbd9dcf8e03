package io.pekkoraft.internal.storage;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.storage.StoreEvent.Compacted;
import io.pekkoraft.internal.storage.StoreEvent.EntriesAppended;
import io.pekkoraft.internal.storage.StoreEvent.LogTruncated;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Collects the events of a peer and sends them to its store, with one write in progress at a time.
 * Events are numbered. A message that relies on persistent state, such as a vote or an
 * acknowledgement, must wait until the corresponding event is durable.
 */
public final class StoreWriter {
  private final ActorRef<RaftStore.Write> store;
  private final long maxWriteBytes;
  private final StagedEvents staged = new StagedEvents();
  private final LongSupplier nanoTime;

  /** The number of the last event that was sent to the store. */
  private long sent;

  private long sentAtNanos;

  /** The number of the last event that is on disk. */
  private long stored;

  /** The size of the entries in the current write; 0 if there is none. */
  private long writingBytes;

  /** The last index of the log after all events that were sent to the store. */
  private LogIndex lastSent;

  private LogIndex lastDurable;

  /**
   * @param maxWriteBytes the maximum size of the entries in one write; a larger batch is written
   *     alone
   * @param recovered the last index of the log on disk
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  public StoreWriter(
      ActorRef<RaftStore.Write> store,
      long maxWriteBytes,
      LogIndex recovered,
      LongSupplier nanoTime) {
    this.store = store;
    this.maxWriteBytes = maxWriteBytes;
    this.nanoTime = nanoTime;
    this.lastSent = recovered;
    this.lastDurable = recovered;
  }

  /** Adds an event to the next write. */
  public void stage(StoreEvent event) {
    staged.add(event);
    if (event instanceof LogTruncated truncated) {
      // Truncated entries no longer count as durable, although they are still on disk.
      lastDurable = lastDurable.min(truncated.first().previous());
    }
  }

  /** The number of the last staged event. */
  public long lastStaged() {
    return staged.lastNumber();
  }

  /** Whether all events up to {@code number} are on disk. */
  public boolean isDurable(long number) {
    return stored >= number;
  }

  /** The last index of the log that is on disk. */
  public LogIndex durableIndex() {
    return lastDurable;
  }

  /** The size in bytes of the staged entries. */
  public long stagedBytes() {
    return staged.bytes();
  }

  /**
   * The approximate memory in bytes of all events that are not on disk yet. Events that are being
   * written are in memory three times: as a batch, serialized, and as the journal's record. Staged
   * events usually share their batches with the in-memory log. They count nevertheless, because
   * compaction may remove a batch from the log before it is written.
   */
  public long heapBytes() {
    return staged.bytes() + 3 * writingBytes;
  }

  /** Whether a write is in progress. */
  public boolean isWriting() {
    return sent > stored;
  }

  /** The start of the last write, in nanoseconds of the clock. */
  public long writingSince() {
    return sentAtNanos;
  }

  /** Starts a write of the staged events, unless one is in progress. */
  public void flush() {
    if (staged.isEmpty() || isWriting()) {
      return;
    }
    writingBytes = staged.bytes();
    var taken = staged.take(maxWriteBytes);
    writingBytes -= staged.bytes();
    sent = taken.through();
    sentAtNanos = nanoTime.getAsLong();
    for (var event : taken.events()) {
      if (event instanceof EntriesAppended appended) {
        lastSent = appended.last();
      } else if (event instanceof LogTruncated truncated) {
        lastSent = truncated.first().previous();
      } else if (event instanceof Compacted compacted) {
        lastSent = lastSent.max(compacted.base().index());
      }
    }
    store.tell(new RaftStore.Write(sent, taken.events()));
  }

  /** Records that the store has confirmed a write, and starts the next one. */
  public void stored(long number) {
    if (number != sent) {
      throw new IllegalStateException(
          "The store has confirmed write " + number + ", but the last write was " + sent + ".");
    }
    stored = number;
    writingBytes = 0;
    lastDurable = staged.lastRemaining(lastSent);
    flush();
  }
}
