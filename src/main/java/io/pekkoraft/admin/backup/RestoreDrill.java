package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The result of a restore drill. After each base backup, a node reads the archive as a restore
 * does, and compares its keys and values with those of the running store.
 */
@DoNotInherit
public interface RestoreDrill {
  /** When the drill ended. */
  Instant time();

  /** The damage or difference that the drill has found; empty if it has passed. */
  Optional<String> failure();

  /**
   * The share of the keys that it has compared, from 0 to 1. It is below 1 if more keys were
   * written during the base backup than the drill can hold in memory. All checksums are verified in
   * any case.
   */
  double compared();
}
