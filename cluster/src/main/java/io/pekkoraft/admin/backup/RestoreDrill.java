package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The result of a restore drill, which tests that the archive (the continuous backup) can be
 * restored. The command {@code pekko-raft backup verify --restore} restores each Raft group of the
 * event store from the archive into a temporary directory, reads all of the group's records, and
 * stores the result in the archive. The cluster does not run drills by itself, so schedule that
 * command.
 */
@ApiMayChange
@DoNotInherit
public interface RestoreDrill {
  /** The time at which the drill finished. */
  Instant time();

  /**
   * The reason why the drill failed, such as damage to the archive, or empty if the drill passed.
   */
  Optional<String> failure();
}
