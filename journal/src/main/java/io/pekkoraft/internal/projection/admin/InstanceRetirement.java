package io.pekkoraft.internal.projection.admin;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.view.GapDetector;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Retires a projection instance that the application no longer starts, on behalf of {@code ctl
 * retire} and {@code ProjectionAdmin}. The retirement marks the instance as given up ({@code
 * isGivenUp}), so that the event store normally stops retaining deleted events for it. The method
 * {@code isRetired} of an instance has a different meaning: it normally indicates that other
 * instances have taken over all slices of that instance.
 *
 * <p>The event store retains deleted events until the projection instances that read them have
 * processed them, and it cannot distinguish a removed instance from an instance that is down.
 * Without a retirement, each deleted event that the instance has not processed would therefore be
 * retained until a time limit expires (several days by default), which delays the erasure of the
 * data from disk.
 *
 * @param state the projection's stored state that is currently in use, with all instances. The
 *     retirement fails if the offset that is stored under {@code key} has changed since this state
 *     was read
 * @param key the key of the instance's {@code ProjectionId}
 */
public record InstanceRetirement(StoredProjection stored, ProjectionState state, String key) {
  /**
   * Retires the instance, unless it is already marked as given up. The retirement is rejected with
   * an {@link IllegalStateException} if, for example, the instance may still be running, or a
   * rebuild (in which the projection processes all events again) is in progress.
   *
   * @param status the status of the projection, which must have been collected after {@code state}
   *     was read
   * @param force true to retire the instance even if it has not processed all events of its source
   */
  public CompletionStage<Done> retire(ProjectionStatus status, boolean force) {
    if (state.instanceOrNew(key).isGivenUp()) {
      return completedStage(Done.done());
    }
    requireUnused(status);
    var gaps = new GapDetector(stored, state.header().buildNumber());
    var lacksEvents =
        force ? completedStage(false) : gaps.hasEventsAfter(state, ownPositions(), false);
    return lacksEvents
        .thenCompose(lacks -> {
          if (lacks) {
            throw refusal(
                "it has not processed all events of its source. Run the instance until its lag"
                    + " is 0. To retire it without processing these events"
                    + (state.view().isPresent() ? ", which makes the view incomplete" : "")
                    + ", force the retirement (--force)");
          }
          var revision = state.offsetOf(key).revision();
          return stored.write(
              new RetireInstance(state.name(), state.header().buildNumber(), key, revision));
        })
        .thenApply(isRetired -> {
          if (!isRetired) {
            throw refusal("the projection has changed during this call. Try again");
          }
          return Done.done();
        });
  }

  private void requireUnused(ProjectionStatus status) {
    var own = state.instanceOrNew(key).sources().stream().map(Feed::inAllSlices).toList();
    var others =
        state.instances().stream()
            .filter(it -> !it.key().equals(key) && !it.isGivenUp() && !it.isRetired())
            .toList();
    if (state.rebuilding().isPresent()) {
      throw refusal("a rebuild is in progress. Finish or cancel that first");
    } else if (mayRun(status, key)) {
      throw refusal("it runs or may run. Remove it from the application first");
    }
    for (var other : others) {
      if (other.sources().stream().anyMatch(it -> it.isBySlices() && own.contains(it.inAllSlices()))
          && mayRun(status, other.key())) {
        throw refusal(
            "instance "
                + other.key()
                + " reads other slices of the same entity type. Instead, start an instance that"
                + " reads the slices of the instance that you want to retire. It will take those"
                + " slices over");
      }
    }
    var hasOtherSource =
        others.stream()
            .anyMatch(it ->
                it.sources().isEmpty()
                    ? own.isEmpty()
                    : !it.sources().stream().map(Feed::inAllSlices).allMatch(own::contains));
    if (!hasOtherSource) {
      throw refusal(
          "the projection reads no other source. Start the instance again, or remove the whole"
              + " projection with `pekko-raft ctl drop "
              + state.name()
              + "`");
    }
  }

  private static boolean mayRun(ProjectionStatus status, String instance) {
    return status.instances().stream()
        .filter(it -> it.key().equals(instance))
        .anyMatch(it -> !it.nodes().isEmpty() || it.state() == State.UNKNOWN);
  }

  private List<Position> ownPositions() {
    return SourcePositions.of(state).stream()
        .filter(it -> it.instance().equals(Optional.of(key)))
        .toList();
  }

  private IllegalStateException refusal(String reason) {
    return new IllegalStateException(
        "Instance "
            + key
            + " of projection "
            + state.name()
            + " is not retired, because "
            + reason
            + ".");
  }
}
