package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The result of a restore drill. The command {@code pekko-raft backup verify --restore} restores
 * each event group from the archive into a scratch directory, reads all of its records, and stores
 * the result in the archive. The cluster does not run drills by itself, so schedule that command.
 */
@ApiMayChange
@DoNotInherit
public interface RestoreDrill {
  /** When the drill ended. */
  Instant time();

  /** The damage that the drill has found; empty if it has passed. */
  Optional<String> failure();
}
