package io.pekkoraft.internal.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * The writes that bring a base backup to a later instant. For one use. The methods block, and throw
 * a {@link BackupException}.
 */
public interface Increments {
  BackupDirectory base();

  /** The number of event groups at the instant. A regrouping may have changed it since the base. */
  int groups();

  /** The format version at the instant. An upgrade may have raised it since the base. */
  int format();

  Instant time();

  /** Of the last write. */
  long offset();

  /** Of the last write in the archive, which the restore may discard. */
  long highestOffset();

  /** The size of all steps. */
  long bytes();

  /** Equal for two restores that write the same data. */
  String id();

  /**
   * @param progress gets the size of each read
   */
  void verifyBase(LongConsumer progress);

  /**
   * Passes on the keys of one group of the base, like {@link #applyNext}. Its error says what is
   * left.
   */
  void readPages(int group, BiConsumer<Integer, Mutations> target, LongConsumer progress);

  /**
   * Passes on the changes of one step, with the indexes of their groups at the instant.
   *
   * @return false after the last step
   */
  boolean applyNext(BiConsumer<Integer, Mutations> target, LongConsumer progress);

  /** Describes the steps so far, for {@link #resume}. */
  String checkpoint();

  void resume(String checkpoint, LongConsumer progress);
}
