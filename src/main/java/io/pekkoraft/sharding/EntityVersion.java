package io.pekkoraft.sharding;

import org.apache.pekko.annotation.InternalApi;

/**
 * Identifies a state of an entity by the writes that led to it.
 *
 * <p>A write is applied only if the entity still has the version that the write is based on. The
 * number of writes alone cannot ensure this. The writer (the entity's instance on the leader's
 * node) handles commands with a state that includes uncommitted events. After a leader change,
 * another writer's events can replace those events, so that two different histories have the same
 * number of writes. The writer epoch tells these histories apart.
 *
 * @param number the number of writes; an operator's replacement of the entity counts as a write
 * @param writerEpoch identifies the last writer
 */
public record EntityVersion(long number, WriterEpoch writerEpoch) {
  /** The version of an entity that does not exist. */
  public static final EntityVersion NONE = new EntityVersion(0, new WriterEpoch(0));

  /**
   * Identifies a writer of events. All versions with the same epoch belong to one history.
   *
   * @param value a random number; 0 if there was no write
   */
  public record WriterEpoch(long value) {}

  /** The version after one more write by the writer with the given epoch. */
  @InternalApi
  public EntityVersion after(WriterEpoch writerEpoch) {
    return new EntityVersion(number + 1, writerEpoch);
  }
}
