package io.pekkoraft;

import java.util.Objects;

/**
 * A result together with the log index of the state that it comes from. A client that passes the
 * highest index it has seen to {@link ReadConsistency#atLeast} never reads a state from before that
 * index, whichever peer answers.
 *
 * @param index the index of the last log entry that the state includes
 */
public record IndexedResult<R>(R result, LogIndex index) {
  public IndexedResult {
    Objects.requireNonNull(result, "result must not be null");
    Objects.requireNonNull(index, "index must not be null");
  }
}
