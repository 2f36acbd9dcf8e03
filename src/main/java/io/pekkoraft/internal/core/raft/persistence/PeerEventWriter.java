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
 * Collects the {@link PeerEvent}s of a peer, such as a vote or an append to its log, and sends them
 * to its persistence actor ({@link PeerPersistence}). Only one write is in progress at a time, and
 * the events that arrive meanwhile wait for a later write.
 *
 * <p>An event is <em>staged</em> while it waits for its write, and <em>durable</em> once the
 * persistence actor has confirmed that write. Events are numbered from 1 each time the peer starts.
 * A message that relies on persistent state, such as a vote or an acknowledgement, must not be sent
 * until the corresponding event is durable. For example, after staging its vote, a candidate
 * remembers {@link #lastStagedEvent}, and counts the vote only when {@link #isDurable} returns true
 * for that number.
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

  /** The size in bytes of the log entries in the current write, or 0 if no write is in progress. */
  private long writingBytes;

  /**
   * The last index that the log on disk will have once all events sent to the persistence actor are
   * written.
   */
  private LogIndex lastSentIndex;

  private LogIndex lastDurableIndex;
  private PeerPersistence.Retain retention = PeerPersistence.Retain.ALL;

  /**
   * Creates a writer for a peer that has recovered its journal.
   *
   * @param maxWriteBytes the maximum size of the log entries in one write. A single event whose
   *     entries exceed this size is written alone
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

  /** Queues an event for writing. */
  public void stage(PeerEvent event) {
    staged.add(event);
    if (event instanceof LogTruncated truncated) {
      // Truncated entries no longer count as durable, although they are still on disk.
      lastDurableIndex = lastDurableIndex.min(truncated.first().previous());
    }
  }

  /**
   * Returns the number of the last event that was passed to {@link #stage}, whether or not that
   * event is durable yet.
   */
  public long lastStagedEvent() {
    return staged.lastNumber();
  }

  /** Returns true if all events up to and including {@code number} are durable. */
  public boolean isDurable(long number) {
    return lastDurableEvent >= number;
  }

  /** Returns the index of the last durable entry of the log. */
  public LogIndex durableIndex() {
    return lastDurableIndex;
  }

  /** Returns the size in bytes of the log entries that are waiting for their write to start. */
  public long stagedBytes() {
    return staged.bytes();
  }

  /**
   * Returns the approximate memory, in bytes, of the log entries in all events that are not durable
   * yet.
   *
   * <p>Entries that are being written are counted three times, because a journal other than the
   * embedded one may copy them to a serialized event and to its own record. The entries of a staged
   * event are counted once, although they usually share their bytes with the in-memory log. The
   * reason is that compaction may remove these entries from the log before they are written.
   */
  public long heapBytes() {
    return staged.bytes() + 3 * writingBytes;
  }

  public void read(PeerPersistence.Read read) {
    persistence.tell(read);
  }

  /**
   * Tells the persistence actor which log entries to retain for followers, if the requirement has
   * changed since the last call.
   */
  public void retain(PeerPersistence.Retain needed) {
    if (!needed.equals(retention)) {
      retention = needed;
      persistence.tell(needed);
    }
  }

  public void discardThrough(LogIndex index) {
    persistence.tell(new PeerPersistence.Discard(index));
  }

  /** Returns true if a write is in progress. */
  public boolean isWriting() {
    return lastSentEvent > lastDurableEvent;
  }

  /**
   * Returns how long the current write has been in progress, or zero if no write is in progress.
   */
  public Duration writingFor() {
    return isWriting() ? Duration.ofNanos(nanoTime.getAsLong() - sentAtNanos) : Duration.ZERO;
  }

  /** Returns the number of the last durable event. */
  public long lastDurableEvent() {
    return lastDurableEvent;
  }

  /**
   * Starts writing as many staged events as fit in one write, unless a write is already in
   * progress.
   */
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
