package io.pekkoraft;

import java.util.Objects;

/**
 * The result of a request, together with the log index of the state that produced the result. A
 * client that passes the highest index it has seen to {@link ReadConsistency#atLeast} never reads
 * an older state, whichever member of the Raft group answers.
 *
 * @param index the index of the last log entry that the state includes. For a command that was sent
 *     again, the index may be that of the later attempt
 */
public record IndexedResult<R>(R result, LogIndex index) {
  public IndexedResult {
    Objects.requireNonNull(result, "result must not be null");
    Objects.requireNonNull(index, "index must not be null");
  }
}
