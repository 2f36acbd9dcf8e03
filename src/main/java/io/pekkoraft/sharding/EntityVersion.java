package io.pekkoraft.sharding;

/**
 * Identifies a state of an entity by the writes that led to it.
 *
 * <p>The number of writes alone is not enough. A writer, which is the entity's instance on the
 * leader's node, handles commands with a state that includes uncommitted events. If these events
 * are lost and another writer's events take their place, both histories can have the same number of
 * writes, and the events of a command that was handled in one history would be appended to the
 * other.
 *
 * @param number the number of writes; an operator's replacement of the entity counts, too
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

  /** The version after one more write of {@code writerEpoch}. */
  public EntityVersion after(WriterEpoch writerEpoch) {
    return new EntityVersion(number + 1, writerEpoch);
  }
}
