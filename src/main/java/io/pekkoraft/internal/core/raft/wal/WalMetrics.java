package io.pekkoraft.internal.core.raft.wal;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Receives counts and durations of the journal's writes, for a metrics library. {@link #synced} and
 * {@link #failed} are called on the writing thread, so they must not block. If one of the two
 * methods throws, neither is called again until the journal is opened again.
 */
public interface WalMetrics {
  /** Ignores all measurements. */
  WalMetrics NONE = new WalMetrics() {};

  /**
   * Creates the metrics of a journal. Implementations need a public constructor without parameters.
   */
  interface Factory {
    /** Creates the metrics of the actor system's journal. */
    WalMetrics of(ClassicActorSystemProvider system);
  }

  /**
   * Called after a batch of writes has been written and synced.
   *
   * @param writes the number of writes in the batch
   * @param bytes their total size, in bytes
   * @param duration the time for writing and syncing the batch
   */
  default void synced(int writes, long bytes, Duration duration) {}

  /** Called after a write has failed. */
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
