package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.Optional;

/**
 * Decides whether a replica that may be behind its leader can serve the rows for a handler.
 *
 * <p>The leader validates the reads of each commit, so outdated rows normally cost only a conflict.
 * But {@link CommitRules} has two assumptions, which this rule checks in the same snapshot of the
 * replica from which the rows are read:
 *
 * <ul>
 *   <li>A run sees its own earlier commits. If a run has set a counter to 7, and nobody else has
 *       changed a row since, the leader does not check the run's reads. With a replica that still
 *       has 6, the run would write 7 again, and one event would be lost.
 *   <li>A range is read between two commits. It is validated only by its number of rows and its
 *       newest revision, and these may be the same in the middle of a large change as after it.
 * </ul>
 *
 * <p>The stored offset shows whether the replica has the run's last commit. An offset that carries
 * the number of the run also proves that the replica has the start of the run and its generation.
 * The revision alone would not: another generation counts its revisions from 1 again.
 */
public final class LocalReadRule {
  private LocalReadRule() {}

  /**
   * Answers a read from a replica's data.
   *
   * @param lastCommit any of the offsets that the run has stored with its latest transaction
   * @return empty if the leader must answer the read
   */
  public static <R> Optional<R> answer(Read<R> read, StoredOffset lastCommit, ReadHandle replica) {
    var build = new StoredBuild(read.name(), read.inBuild(), replica);
    var hasLastCommit =
        replica
            .get(build.keys().offset(lastCommit.key(), lastCommit.isOfPartition()))
            .map(ProjectionRecords::offset)
            .filter(stored -> stored.run() == lastCommit.run())
            .filter(stored -> stored.revision() >= lastCommit.revision())
            .isPresent();
    return hasLastCommit && !LargeChangeRules.mustWait(read, build)
        ? Optional.of(read.answerBy(new ProjectionReadRules(build)))
        : Optional.empty();
  }
}
