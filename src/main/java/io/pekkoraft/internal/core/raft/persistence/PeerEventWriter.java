package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Collects the events of a peer and sends them to its persistence actor, with one write in progress
 * at a time. An event is staged while it waits for its write, and durable once the persistence
 * actor has confirmed that write. Events are numbered from 1. A message that relies on persistent
 * state, such as a vote or an acknowledgement, must wait until the corresponding event is durable.
 */
public final class PeerEventWriter {
  private final ActorRef<PeerPersistence.Command> persistence;
  private final long maxWriteBytes;
  private final StagedEvents staged = new StagedEvents();
  private final LongSupplier nanoTime;

  /** The number of the last event that was sent to the persistence actor. */
  private long lastSentEvent;

  private long sentAtNanos;

  /** The number of the last durable event. */
  private long lastDurableEvent;

  /** The size of the entries in the current write; 0 if there is none. */
  private long writingBytes;

  /** The last index of the log after all events that were sent to the persistence actor. */
  private LogIndex lastSentIndex;

  private LogIndex lastDurableIndex;
  private PeerPersistence.Retain retention = PeerPersistence.Retain.ALL;

  /**
   * @param maxWriteBytes the maximum size of the entries in one write; a larger batch is written
   *     alone
   * @param recoveredIndex the last index of the log on disk
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  public PeerEventWriter(
      ActorRef<PeerPersistence.Command> persistence,
      long maxWriteBytes,
      LogIndex recoveredIndex,
      LongSupplier nanoTime) {
    this.persistence = persistence;
    this.maxWriteBytes = maxWriteBytes;
    this.nanoTime = nanoTime;
    this.lastSentIndex = recoveredIndex;
    this.lastDurableIndex = recoveredIndex;
  }

  /** Adds an event to the next write. */
  public void stage(PeerEvent event) {
    staged.add(event);
    if (event instanceof LogTruncated truncated) {
      // Truncated entries no longer count as durable, although they are still on disk.
      lastDurableIndex = lastDurableIndex.min(truncated.first().previous());
    }
  }

  /** The number of the last event that was passed to {@link #stage}, even if it is durable now. */
  public long lastStagedEvent() {
    return staged.lastNumber();
  }

  /** Whether all events up to {@code number} are durable. */
  public boolean isDurable(long number) {
    return lastDurableEvent >= number;
  }

  /** The index of the last durable entry of the log. */
  public LogIndex durableIndex() {
    return lastDurableIndex;
  }

  /** The size in bytes of the staged entries. */
  public long stagedBytes() {
    return staged.bytes();
  }

  /**
   * The approximate memory in bytes of all events that are not durable yet. Events that are being
   * written are in memory three times: as a batch, serialized, and as the journal's record. Staged
   * events usually share their batches with the in-memory log. They are still counted, because
   * compaction may remove a batch from the log before it is written.
   */
  public long heapBytes() {
    return staged.bytes() + 3 * writingBytes;
  }

  public void read(PeerPersistence.Read read) {
    persistence.tell(read);
  }

  /** Tells the persistence actor which entries to retain, if that has changed. */
  public void retain(PeerPersistence.Retain needed) {
    if (!needed.equals(retention)) {
      retention = needed;
      persistence.tell(needed);
    }
  }

  public void discardThrough(LogIndex index) {
    persistence.tell(new PeerPersistence.Discard(index));
  }

  /** Whether a write is in progress. */
  public boolean isWriting() {
    return lastSentEvent > lastDurableEvent;
  }

  /** How long the current write has been in progress; zero if there is none. */
  public Duration writingFor() {
    return isWriting() ? Duration.ofNanos(nanoTime.getAsLong() - sentAtNanos) : Duration.ZERO;
  }

  /** The number of the last durable event. */
  public long lastDurableEvent() {
    return lastDurableEvent;
  }

  /** Starts a write of the staged events, unless one is in progress. */
  public void flush() {
    if (staged.isEmpty() || isWriting()) {
      return;
    }
    writingBytes = staged.bytes();
    var write = staged.take(maxWriteBytes);
    writingBytes -= staged.bytes();
    lastSentEvent = write.lastEventNumber();
    sentAtNanos = nanoTime.getAsLong();
    for (var event : write.events()) {
      if (event instanceof EntriesAppended appended) {
        Invariant.check(
            appended.first().value() == lastSentIndex.value() + 1,
            "entry %d must directly follow the journal's last entry %d",
            appended.first().value(),
            lastSentIndex.value());
        lastSentIndex = appended.last();
      } else if (event instanceof LogTruncated truncated) {
        lastSentIndex = truncated.first().previous();
      } else if (event instanceof Compacted compacted) {
        lastSentIndex = lastSentIndex.max(compacted.base().index());
      }
    }
    persistence.tell(new PeerPersistence.Write(lastSentEvent, write.events()));
  }

  /**
   * Records that the persistence actor has confirmed the events up to {@code number}, and starts
   * the next write.
   */
  public void stored(long number) {
    if (number != lastSentEvent) {
      throw new IllegalStateException(
          "The persistence actor has confirmed the events up to "
              + number
              + ", but the last write ended with event "
              + lastSentEvent
              + ".");
    }
    lastDurableEvent = number;
    writingBytes = 0;
    lastDurableIndex = staged.lastIndexAfterTruncations(lastSentIndex);
    flush();
  }
}
