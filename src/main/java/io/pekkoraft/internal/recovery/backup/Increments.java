package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.store.replica.Mutations;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * What a point-in-time {@link Restore} reads: a base backup, and the later writes up to the chosen
 * instant. They come in steps of one archive segment each. The archive implements this interface.
 * For one use. The methods block, and throw a {@link BackupException}.
 */
public interface Increments {
  BackupDirectory base();

  /** The number of event groups . */
  int groups();

  /** The format version at the instant. An upgrade may have raised it since the base. */
  int format();

  /** The instant that is restored. */
  Instant time();

  /** The offset of the last write that is restored. */
  long offset();

  /** The offset at which the archive ends. The new cluster must assign only higher ones. */
  long highestOffset();

  /** The newest snapshots of the machine groups that are not after the instant. */
  SavedMachines machines();

  /** The size of all steps. */
  long bytes();

  /** Equal for two restores that write the same data. */
  String id();

  /**
   * Lets a caller read the base backup, usually with {@link StagedGroups#fill}. If that is damaged,
   * the error names the last instant that can still be restored.
   */
  void readBase(Consumer<BackupDirectory> reader);

  /**
   * Passes on the changes of one step, with the indexes of their groups at the instant.
   *
   * @return false after the last step
   */
  boolean applyNext(BiConsumer<Integer, Mutations> target, LongConsumer progress);

  /** Describes the steps so far, for {@link #resume}. */
  String resumeToken();

  void resume(String resumeToken, LongConsumer progress);
}
