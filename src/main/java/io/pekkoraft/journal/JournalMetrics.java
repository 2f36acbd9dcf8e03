package io.pekkoraft.journal;

import java.util.function.LongSupplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Receives counts and durations of the journal's writes, for a metrics library. {@link #synced} and
 * {@link #failed} are called on the writing thread, so they must not block. If one of the two
 * methods throws, neither is called again until the journal is opened again. Durations are in
 * nanoseconds.
 *
 * <p>{@code pekko-raft.journal.metrics} names the class of a {@link Factory}.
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
   * A batch of {@code writes} writes with {@code bytes} bytes in total was written and synced.
   *
   * @param nanos how long that took
   */
  default void synced(int writes, long bytes, long nanos) {}

  /** A write has failed. */
  default void failed() {}

  /**
   * Called once, with functions that return the current number and total size, in bytes, of the
   * writes that are waiting or in progress.
   */
  default void queue(LongSupplier writes, LongSupplier bytes) {}

  /** Called once, with a function that returns the current free space of the disk in bytes. */
  default void freeSpace(LongSupplier bytes) {}
}
