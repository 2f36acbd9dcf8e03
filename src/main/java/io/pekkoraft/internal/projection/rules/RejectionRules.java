package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionGap.Rejection;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordRejection;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.Done;

/**
 * Keeps readers from a view that has rejected instances. If one of four instances can't begin
 * because its events were deleted, the other three still fill their rows. Without these rules, a
 * query would return three quarters of its result, and no error.
 */
record RejectionRules(StoredBuild build) {
  /** The request may arrive late, when the instance or its successor has begun after all. */
  RequestDecision<Done> record(RecordRejection request) {
    var rejection = request.rejection();
    var hasBegun =
        build.state(Optional.empty()).instances().stream()
            .anyMatch(it -> isLifted(rejection, it.key(), it.sources()));
    var next = new ArrayList<>(build.rejections());
    if (!build.is(request.inBuild()) || hasBegun || next.contains(rejection)) {
      return change -> Done.done();
    }
    next.add(rejection);
    return store(next);
  }

  /** Lifts the rejections that end when an instance records these sources. */
  RequestDecision<Done> begin(String instance, List<Feed> sources) {
    return lift(it -> isLifted(it, instance, sources));
  }

  /**
   * After a change of the number of instances, the sources may cover only some of the rejected
   * slices. If the instance for the others is rejected too, it stores that itself.
   */
  private static boolean isLifted(Rejection rejection, String instance, List<Feed> sources) {
    return sources.stream()
        .anyMatch(it -> instance.equals(rejection.instance()) || it.mayOverlap(rejection.feed()));
  }

  /**
   * Extends the retirement of an instance. The view then does without the instance's tag or entity
   * type. If other instances read other slices of that type, the rejection stays.
   */
  RequestDecision<Boolean> retiring(String instance, RequestDecision<Boolean> retirement) {
    var read = SourcePositions.sourcesOf(build.state(Optional.empty()));
    var lifted =
        lift(it -> it.instance().equals(instance) && !read.contains(it.feed().inAllSlices()));
    return change -> {
      var isRetired = retirement.applyTo(change);
      if (isRetired) {
        lifted.applyTo(change);
      }
      return isRetired;
    };
  }

  private RequestDecision<Done> lift(Predicate<Rejection> isLifted) {
    var before = build.rejections();
    var next = before.stream().filter(isLifted.negate()).toList();
    return next.equals(before) ? change -> Done.done() : store(next);
  }

  private RequestDecision<Done> store(List<Rejection> rejections) {
    return change -> {
      if (rejections.isEmpty()) {
        change.delete(build.keys().rejections());
      } else {
        change.put(build.keys().rejections(), ProjectionRecords.encodeRejections(rejections));
      }
      return Done.done();
    };
  }

  /**
   * Fails a reader's request if the view has a rejected instance.
   *
   * @param inBuild of the request. Handlers and the deletion of a row name their generation, and
   *     are not affected
   */
  void requireNoneForReader(long inBuild) {
    var rejections =
        inBuild == ProjectionRequests.SERVED ? build.rejections() : List.<Rejection>of();
    if (!rejections.isEmpty()) {
      throw new SequenceConflict(
          "View "
              + build.name()
              + " can't be read, because it has only a part of its rows: its instance "
              + rejections.get(0).instance()
              + " was rejected, since events of its source were deleted. To do without these"
              + " events, run `pekko-raft ctl rebuild "
              + build.name()
              + " --force`, or wrap the source with RaftProjection.acceptingGap. If the application"
              + " no longer starts that instance, run `pekko-raft ctl retire "
              + build.name()
              + " "
              + rejections.get(0).instance()
              + "`.");
    }
  }
}
