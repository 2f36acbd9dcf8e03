package io.pekkoraft.internal.core.raft.wal;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Receives measurements of the write-ahead log ({@link Wal}) in which {@link EmbeddedJournal}
 * stores events on the local disk, and passes them to a metrics library such as Micrometer.
 *
 * <p>{@link #synced} and {@link #failed} are called on the thread that writes the log, so they must
 * not block. If either method throws an exception, neither is called again until the journal is
 * reopened.
 */
public interface WalMetrics {
  /** An implementation that ignores all measurements. */
  WalMetrics NONE = new WalMetrics() {};

  /**
   * Creates the {@link WalMetrics} of a journal. An implementation is instantiated through
   * reflection, so it needs a public no-argument constructor.
   */
  interface Factory {
    /** Creates the metrics of the actor system's journal. */
    WalMetrics of(ClassicActorSystemProvider system);
  }

  /**
   * Called after a batch of writes has been written and synced.
   *
   * @param writes the number of writes in the batch
   * @param bytes the total size of these writes, in bytes
   * @param duration the time it took to write and sync the batch
   */
  default void synced(int writes, long bytes, Duration duration) {}

  /**
   * Called when a batch of writes has failed, for example because the disk is full. This method is
   * not called when the journal rejects a write without trying to store it, for example because of
   * a duplicate sequence number.
   */
  default void failed() {}

  /** Called once, to register a gauge for the number of writes that are waiting or in progress. */
  default void queuedWrites(LongSupplier writes) {}

  /**
   * Called once, to register a gauge for the total size of the writes that are waiting or in
   * progress, in bytes.
   */
  default void queuedBytes(LongSupplier bytes) {}

  /** Called once, to register a gauge for the free space on the journal's disk, in bytes. */
  default void freeSpace(LongSupplier bytes) {}
}
