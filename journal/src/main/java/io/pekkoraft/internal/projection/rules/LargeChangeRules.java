package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.Optional;
import org.apache.pekko.Done;

/**
 * Prevents requests from seeing a partially applied large change of a view (a set of tables that a
 * projection fills). A <em>large change</em> is a change that does not fit into one Raft command.
 * Its data is first stored in pieces that have no effect, and then a single write commits them all.
 * Afterward, the pieces are applied to the rows in several batches, with one Raft command for each
 * batch: see {@link ViewChange}. Until the last batch has been applied, requests to read these rows
 * wait. Any other write to the projection is handled only after the remaining batches have been
 * applied.
 */
final class LargeChangeRules {
  private LargeChangeRules() {}

  /**
   * Returns the {@link RequestDecision} that applies the next batch of an unfinished large change,
   * or empty if there is no such change. The caller must execute the decision before it handles any
   * other write to the projection.
   *
   * <p>A <em>build</em> is one set of the view's rows and offsets. During a rebuild, there are two:
   * the served build, which readers use, and the new build that will replace it. The method checks
   * both.
   */
  static Optional<RequestDecision<?>> finish(StoredBuild build) {
    return build.served().live().stream()
        .filter(LargeChangeRules::isUnfinishedIn)
        .findAny()
        .map(it ->
            ViewChange.applySome(it.keys(), it.view().orElseThrow().largeChange(), it.store()));
  }

  /**
   * Returns true if a read must wait until a large change has been applied completely.
   *
   * <p>Until then, only some of the rows have been changed, so reads wait. The exception is {@link
   * ReadProjection}, which reads no rows, but only the projection's bookkeeping data, such as its
   * offsets. It still returns the offsets from before the change, which is acceptable for most
   * callers. However, a linearizable {@code ReadProjection} for one instance (the part of a
   * projection that has one {@code ProjectionId}) waits too. That instance may be about to resume
   * from its offset, and would then process the events of the change again.
   */
  static boolean mustWait(Read<?> read, StoredBuild build) {
    if (read instanceof ReadProjection state) {
      return state.key().isPresent()
          && !state.mayBeStale()
          && build.live().stream().anyMatch(LargeChangeRules::isUnfinishedIn);
    }
    return isUnfinishedIn(build);
  }

  /**
   * The decision for a read that {@link #mustWait}. It makes the writer (the actor that executes
   * the requests on the Raft group's leader) execute the read again after the projection's sweep,
   * the background task that applies the rest of the large change.
   */
  static Done waitForSweep(MutationBuilder change) {
    change.followWith(MutationBuilder.FollowUp.WAIT);
    return Done.done();
  }

  /**
   * Returns a handle that shows the data as if the unfinished large change of the served build had
   * been applied completely. Returns {@code store} itself if there is no such change.
   */
  static ReadHandle withWholeChanges(String name, ReadHandle store) {
    var served = StoredBuild.served(name, store);
    return isUnfinishedIn(served)
        ? ViewChange.asIfApplied(served.keys(), served.view().orElseThrow().largeChange(), store)
        : store;
  }

  private static boolean isUnfinishedIn(StoredBuild build) {
    return build.view().filter(it -> it.largeChange().isUnfinished()).isPresent();
  }
}
