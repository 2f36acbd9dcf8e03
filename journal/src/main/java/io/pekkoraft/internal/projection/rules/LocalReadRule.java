package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.Optional;

/**
 * Decides whether a replica that may be behind its leader can serve the rows that the handler of a
 * view reads. A view is a set of tables in the event store that a projection's handler fills. In
 * this file, a <em>commit</em> is the request that stores a handler's row changes together with its
 * new offsets. A <em>run</em> is one execution of a projection instance, from its start until it
 * stops or fails.
 *
 * <p>The leader normally checks that the rows that a commit has read are unchanged, so outdated
 * rows cause only a conflict and a retry. However, {@link CommitRules} takes two shortcuts in that
 * check. They are safe only under the following conditions, which this rule checks in the same
 * snapshot of the replica from which the rows are read:
 *
 * <ul>
 *   <li>The replica has applied the run's last commit. The leader may skip its check if this run
 *       was the last to change any row of the view. Suppose that the run has set a counter to 7,
 *       and then reads 6 from a lagging replica. It would write 7 again, and one event would be
 *       lost.
 *   <li>The replica is not in the middle of a large commit, which is applied in several batches
 *       (see {@link ViewChange}). For a key range, the leader compares only the number of rows and
 *       which commit last wrote one of them. Both may be the same in the middle of a large commit
 *       as after it.
 * </ul>
 *
 * The replica's {@link StoredOffset} shows whether the first condition holds. That record contains
 * the unique number of the run that wrote it, and a revision, which counts the writes of the
 * offset. The number must be that of the reading run, and the revision at least that of the run's
 * last commit. The revision alone would not be enough, because it counts from 1 again when the
 * projection is rebuilt.
 */
public final class LocalReadRule {
  private LocalReadRule() {}

  /**
   * Answers a read from the data of a replica, if that data shows that the replica meets both
   * conditions in the class comment.
   *
   * @param lastCommit any of the offsets that the run has stored with its last commit
   * @return the result of the read, or empty if the leader must answer the read instead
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
