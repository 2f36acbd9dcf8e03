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
 * Prevents readers from querying a view (a set of tables that a projection fills) while one of its
 * projection instances is <em>rejected</em>, that is, could not begin to read its first source
 * because events of that source had been deleted.
 *
 * <p>If one of four instances is rejected, the other three still write their rows. Without these
 * rules, a query would return three quarters of its result and no error. The rejection is therefore
 * stored, and reads fail until it is removed, for example because the instance has started after
 * all.
 */
record RejectionRules(StoredBuild build) {
  /**
   * Stores a rejection. The request may arrive late, so it is ignored if the rejection no longer
   * applies, for example because the instance has begun to read its source in the meantime.
   */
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

  /**
   * Removes the rejections that no longer apply when an instance starts. A starting instance
   * <em>registers</em> its sources, that is, it tells the event store which tags or ranges of
   * slices it reads.
   */
  RequestDecision<Done> begin(String instance, List<Feed> sources) {
    return lift(it -> isLifted(it, instance, sources));
  }

  /**
   * Returns true if a rejection no longer applies because the given instance has registered these
   * sources. That is the case if the rejected instance itself registers at least one source, or if
   * the sources of another instance may overlap with the rejected source.
   *
   * <p>A partial overlap is enough. It can occur when the number of instances has changed, so that
   * the slices of the rejected instance are divided among several instances. If one of those
   * instances is rejected too, it stores its own rejection.
   */
  private static boolean isLifted(Rejection rejection, String instance, List<Feed> sources) {
    return sources.stream()
        .anyMatch(it -> instance.equals(rejection.instance()) || it.mayOverlap(rejection.feed()));
  }

  /**
   * Extends the {@link RequestDecision} that retires an instance, so that the decision also removes
   * the rejection of that instance. An operator retires an instance to declare that the application
   * no longer starts it. Once no rejection is left, readers can query the view again, although the
   * view lacks the events of the instance's tag or entity type.
   *
   * <p>The rejection remains if that tag or entity type is still among the projection's sources,
   * for example because other instances read other slices of the entity type. A query would then
   * return only a part of the rows for that tag or entity type.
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
   * Fails the request of a view's reader if the view has a rejected instance, or has missed events
   * since it started.
   *
   * @param inBuild the number of the build (set of offsets and rows) that the request names.
   *     Readers pass the placeholder {@code ProjectionRequests.SERVED}, and only their requests are
   *     failed. The projection's handlers, and an operator who deletes a row, pass a real build
   *     number
   */
  void requireNoneForReader(long inBuild) {
    var rejections =
        inBuild == ProjectionRequests.SERVED ? build.rejections() : List.<Rejection>of();
    if (!rejections.isEmpty()) {
      throw new SequenceConflict(
          "View "
              + build.name()
              + " can't be read, because it has only a part of its rows: projection instance "
              + rejections.get(0).instance()
              + " was rejected when it tried to start, since events of its source were deleted. To"
              + " accept a view without these events, run `pekko-raft ctl rebuild "
              + build.name()
              + " --force`, or wrap the source with RaftProjection.acceptingGap. If the application"
              + " no longer starts that instance, run `pekko-raft ctl retire "
              + build.name()
              + " "
              + rejections.get(0).instance()
              + "`.");
    } else if (inBuild == ProjectionRequests.SERVED && build.gapIn(build.keys()).isMissed()) {
      throw new SequenceConflict(
          "View "
              + build.name()
              + " can't be read, because it has missed events of its source or repeated some, so"
              + " its rows may be wrong. To keep the rows as they are, run `pekko-raft ctl"
              + " accept-gap "
              + build.name()
              + "`. To compute them from the events that still exist, run `pekko-raft ctl rebuild "
              + build.name()
              + "`.");
    }
  }
}
