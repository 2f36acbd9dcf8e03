package io.pekkoraft.testkit;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.raft.persistence.TrialSnapshot;

/**
 * Checks that a state machine's state survives a round trip through a snapshot: the state is
 * serialized and passed to {@link SnapshotFormat#verify}, which reads it back and may compare it
 * with the original. The test kit and the simulator run this check as the state changes, so that a
 * test can find a serialization bug even if it never takes a snapshot.
 *
 * <p>A state that stays smaller than 4 KiB is checked after every change. After a larger state has
 * been checked, one change is normally skipped for every 4 KiB of its serialized size, so that a
 * long test does not take quadratic time. For example, after a state of 40 KiB has been checked,
 * the next 10 changes are normally not checked.
 */
final class StateRoundTripCheck {
  private static final int BYTES_PER_SKIPPED_CHANGE = 4096;

  private long changesToSkip;

  /**
   * Checks the state after a command has changed it, unless this change is skipped because the
   * state was large at the last check.
   *
   * @throws AssertionError if the state is checked and does not survive serialization
   */
  <S> void changed(S state, SnapshotFormat<S> format) {
    if (changesToSkip-- <= 0) {
      check(state, format);
    }
  }

  /**
   * Checks the state now, and uses its serialized size to decide how many of the following changes
   * to skip.
   *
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
