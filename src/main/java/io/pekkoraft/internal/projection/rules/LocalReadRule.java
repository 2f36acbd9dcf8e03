package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.Optional;

/**
 * Decides whether a replica that may be behind its leader can serve the rows that the handler of a
 * view reads. A view is a set of tables in the event store that a projection's handler fills.
 *
 * <p>The leader validates the reads of each commit, so outdated rows normally cause only a conflict
 * and a retry. However, {@link CommitRules} relies on two assumptions. This rule checks both in the
 * same snapshot of the replica from which the rows are read:
 *
 * <ul>
 *   <li>A run (one execution of a projection instance, from its start until it stops or fails) sees
 *       its own earlier commits. If a run has set a counter to 7, and nobody else has changed a row
 *       since, the leader does not validate the run's reads. If the replica still had 6, the run
 *       would write 7 again, and one event would be lost.
 *   <li>A key range is read between two commits, and not while a commit is being applied in several
 *       batches (see {@link ViewChange}). The leader validates a range only by its number of rows
 *       and the highest revision among them, which identifies the last commit that wrote one of the
 *       rows. These two values may be the same in the middle of such a commit as after it.
 * </ul>
 *
 * <p>The replica's {@link StoredOffset} shows whether the replica has applied the run's last
 * commit. That record contains a revision, which counts the writes of the offset, and the unique
 * number of the run that wrote it. If the number is that of the reading run, the replica has also
 * applied the start of the run and of its build (the set of offsets and rows that the run writes).
 * The offset's revision alone would not prove this, because each build counts from 1 again.
 */
public final class LocalReadRule {
  private LocalReadRule() {}

  /**
   * Answers a read from the data of a replica, if the replica meets both conditions in the class
   * comment.
   *
   * @param lastCommit any of the offsets that the run has stored with its latest transaction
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
