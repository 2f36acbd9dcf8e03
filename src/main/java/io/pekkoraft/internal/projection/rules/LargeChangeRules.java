package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.Optional;
import org.apache.pekko.Done;

/**
 * Keeps requests from seeing a large change of a view half applied. Such a change is committed at
 * once, but its rows are written in several batches: see {@link ViewChange}.
 */
final class LargeChangeRules {
  private LargeChangeRules() {}

  /**
   * Applies the next batch of an unfinished change, in whichever generation of the projection. That
   * precedes any other write of the projection.
   */
  static Optional<RequestDecision<?>> finish(StoredBuild build) {
    return build.served().live().stream()
        .filter(LargeChangeRules::isUnfinishedIn)
        .findAny()
        .map(
            it ->
                ViewChange.applySome(it.keys(), it.view().orElseThrow().largeChange(), it.store()));
  }

  /**
   * Rows are half changed while a large change is applied. The state is as before that change,
   * which suits all but an instance that is about to continue from its offset.
   */
  static boolean mustWait(Read<?> read, StoredBuild build) {
    if (read instanceof ReadProjection state) {
      return state.key().isPresent()
          && !state.mayBeStale()
          && build.live().stream().anyMatch(LargeChangeRules::isUnfinishedIn);
    }
    return isUnfinishedIn(build);
  }

  /** The decision for a read that {@link #mustWait}. */
  static Done waitForSweep(MutationBuilder change) {
    change.followWith(MutationBuilder.FollowUp.WAIT);
    return Done.done();
  }

  /** The data with the unfinished change of the served generation, if that has one. */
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
