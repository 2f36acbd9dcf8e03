package io.pekkoraft.testkit;

/**
 * The error that fails a simulated run when the same commands have led to different states, or when
 * the state that a peer restores from a snapshot differs from the state that was written.
 *
 * <p>{@link Simulation} repeats a failed run with the same seed. If the two runs differ, it
 * normally reports that the test is not deterministic. A {@code StateDivergence} is reported even
 * then, because its usual cause, a state machine that is not deterministic, also makes the runs
 * differ.
 */
final class StateDivergence extends AssertionError {
  StateDivergence(String message) {
    super(message);
  }
}
