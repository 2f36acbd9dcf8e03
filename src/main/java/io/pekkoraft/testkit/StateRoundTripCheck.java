package io.pekkoraft.testkit;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.raft.persistence.TrialSnapshot;

/**
 * Fails a test as soon as a state would not survive a snapshot, whether or not the test takes one.
 * A small state is checked after every change. A larger one is checked once for every so many
 * changes as it has multiples of 4 KiB, so that a long test does not take quadratic time.
 */
final class StateRoundTripCheck {
  private static final int BYTES_PER_SKIPPED_CHANGE = 4096;

  private long changesToSkip;

  /**
   * Called after a command has changed the state.
   *
   * @throws AssertionError if the state is checked, and does not survive serialization
   */
  <S> void changed(S state, SnapshotFormat<S> format) {
    if (changesToSkip-- <= 0) {
      check(state, format);
    }
  }

  /**
   * @throws AssertionError if the state does not survive serialization
   */
  <S> void check(S state, SnapshotFormat<S> format) {
    var frozen = format.freeze(state);
    try {
      var bytes = TrialSnapshot.verify(format, frozen, Long.MAX_VALUE).orElseThrow();
      changesToSkip = bytes / BYTES_PER_SKIPPED_CHANGE;
    } catch (RoundTripException e) {
      throw failure(e);
    } finally {
      format.release(frozen);
    }
  }

  static AssertionError failure(RoundTripException reason) {
    return new AssertionError(
        "The state can't be restored from a snapshot: " + reason.getMessage(), reason);
  }
}
