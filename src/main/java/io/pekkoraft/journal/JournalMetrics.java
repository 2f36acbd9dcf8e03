package io.pekkoraft.journal;

import java.util.function.LongSupplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Receives counts and durations of the journal's writes, for a metrics library. {@link #synced} and
 * {@link #failed} are called on the writing thread, so they must not block. If one of the two
 * methods throws, neither is called again until the journal is opened again. Durations are in
 * nanoseconds.
 *
 * <p>To use an implementation, set {@code pekko-raft.journal.metrics} to the class name of its
 * {@link Factory}.
 */
public interface JournalMetrics {
  /** Ignores all measurements. */
  JournalMetrics NONE = new JournalMetrics() {};

  /**
   * Creates the metrics of a journal. Implementations need a public constructor without parameters.
   */
  interface Factory {
    JournalMetrics of(ClassicActorSystemProvider system);
  }

  /**
   * Called after a batch of writes has been written and synced.
   *
   * @param writes the number of writes in the batch
   * @param bytes their total size, in bytes
   * @param nanos the time for writing and syncing the batch, in nanoseconds
   */
  default void synced(int writes, long bytes, long nanos) {}

  /** Called after a write has failed. */
  default void failed() {}

  /**
   * Called once, to register gauges for the writes that are waiting or in progress.
   *
   * @param writes returns the current number of these writes
   * @param bytes returns their current total size, in bytes
   */
  default void queue(LongSupplier writes, LongSupplier bytes) {}

  /** Called once, to register a gauge for the free space on the journal's disk, in bytes. */
  default void freeSpace(LongSupplier bytes) {}
}
