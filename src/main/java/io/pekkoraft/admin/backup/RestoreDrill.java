package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The result of a restore drill. After each base backup, a node restores each event group from the
 * archive into a scratch directory, and compares its keys and values with those of the running
 * store.
 */
@ApiMayChange
@DoNotInherit
public interface RestoreDrill {
  /** When the drill ended. */
  Instant time();

  /** The damage or difference that the drill has found; empty if it has passed. */
  Optional<String> failure();
}
