package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.Positions;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WatchProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WatchedState;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.SourceBacklog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * One wait of a reader, until the served generation of a view includes a {@link WaitGoal}. It
 * checks the positions of the view after each of its commits, and writes nothing.
 *
 * <p>It would not do to wait until each instance's offset has reached that of the write. An
 * instance advances with the events of its own feed, and that feed may be idle. So the wait asks
 * the store whether the feed has an entry between the instance's offset and the target. Example:
 * the target is 900, and an instance is at 700. If its feed has no entry from 701 to 900, the
 * instance is not behind.
 *
 * <p>Each step follows the answer to the one before it, so only {@link #expire} runs beside them.
 */
final class ViewWait {
  /** Completing it from outside ends the wait. */
  final CompletableFuture<Done> result = new CompletableFuture<>();

  private final StoredProjection stored;
  private final ProjectionWatches watches;
  private final String subject;

  /** These feeds have no entry between this offset and the target, so no group is asked again. */
  private final Map<Feed, Long> emptyAfter = new LinkedHashMap<>();

  /** The offset to reach. If the goal names none, the store's first answer fixes it. */
  private long target = SourceBacklog.NOW;

  /** What the last check has found, for the message of a timeout. */
  private volatile String obstacle = "The event store has not answered.";

  private ViewWait(StoredProjection stored, ProjectionWatches watches, String subject) {
    this.stored = stored;
    this.watches = watches;
    this.subject = subject;
  }

  static ViewWait forEvent(
      StoredProjection stored, ProjectionWatches watches, String persistenceId, long sequenceNr) {
    var subject = "event " + sequenceNr + " of " + PrintableText.line(persistenceId);
    var request = new LocateEvent(persistenceId, sequenceNr);
    var client = stored.client();
    CompletionStage<WaitGoal> goal =
        client
            .ask(request, stored.timeout())
            .thenApply(
                place -> {
                  if (sequenceNr > place.highest()) {
                    throw new NoSuchElementException(
                        "There is no "
                            + subject
                            + ", whose highest sequence number is "
                            + place.highest()
                            + ". Wait only after the event is stored. For a durable state, use"
                            + " awaitCurrent.");
                  }
                  return new WaitGoal.Event(persistenceId, sequenceNr, place);
                });
    return new ViewWait(stored, watches, subject).begin(goal);
  }

  static ViewWait forCurrent(
      StoredProjection stored, ProjectionWatches watches, List<String> sources) {
    return new ViewWait(stored, watches, "all that was acknowledged before the call")
        .begin(completedStage(new WaitGoal.Current(sources)));
  }

  private ViewWait begin(CompletionStage<WaitGoal> found) {
    var first = stored.read(new WatchProjection(stored.name(), WatchProjection.AT_ONCE));
    failing(found.thenAcceptBoth(first, this::round));
    return this;
  }

  /** The rounds are not chained, because a long wait would pile their stages up. */
  private void round(WaitGoal goal, WatchedState seen) {
    if (result.isDone()) {
      return;
    }
    failing(
        isPassed(goal, seen.state())
            .thenCompose(
                isPassed ->
                    isPassed
                        ? finish(goal, seen.state())
                        : watches.next(stored, seen).thenAccept(next -> round(goal, next))));
  }

  private CompletionStage<Boolean> isPassed(WaitGoal goal, ProjectionState state) {
    var positions = Positions.of(state);
    var unread = goal.unreadSource(positions);
    if (unread.isPresent()) {
      requireOwnSource(state, positions);
      obstacle = notStarted(unread.get(), positions);
      return completedStage(false);
    }
    var open =
        goal.partsOf(positions).stream()
            .filter(it -> it.processedTo() < emptyAfter.getOrDefault(it.feed(), Long.MAX_VALUE))
            .toList();
    var known = open.stream().filter(goal::isAheadOf).toList();
    var asked = open.stream().filter(it -> !known.contains(it)).toList();
    target = Math.min(target, goal.upTo());
    return stored
        .client()
        .findBacklog(asked, target, /* mayBeStale= */ false, stored.timeout())
        .thenApply(
            backlog -> {
              var behind =
                  Stream.concat(known.stream(), learn(backlog, asked).stream()).findFirst();
              behind.ifPresent(it -> obstacle = isBehind(it, state));
              return behind.isEmpty();
            });
  }

  /** Returns the positions that are behind. */
  private List<Position> learn(SourceBacklog backlog, List<Position> asked) {
    // Later writes must not count, or a wait under load might never end.
    target = target == SourceBacklog.NOW ? backlog.end() : target;
    var behind = backlog.waiting().stream().map(SourceBacklog.Waiting::position).toList();
    asked.stream()
        .filter(it -> !behind.contains(it))
        .forEach(it -> emptyAfter.put(it.feed(), it.processedTo()));
    return behind;
  }

  /** An initial offset is stored before the source is opened, so one commit proves nothing. */
  private void requireOwnSource(ProjectionState state, List<Position> positions) {
    if (positions.isEmpty()
        && state.offsets().stream().anyMatch(it -> it.isOfPartition() || it.revision() > 1)) {
      throw new IllegalStateException(
          "A reader can't wait for view "
              + stored.name()
              + ", because its source is no query of this event store. Keep a version in its rows,"
              + " and read until that is reached.");
    }
  }

  private CompletionStage<Void> finish(WaitGoal goal, ProjectionState state) {
    if (state.skips().isMoved() || state.skips().hasUnlisted()) {
      throw leftOut("it is incomplete");
    }
    return goal.isLeftOut(stored, state)
        .thenAccept(
            isLeftOut -> {
              if (isLeftOut) {
                throw leftOut("its projection has skipped or missed an event");
              }
              result.complete(Done.done());
            });
  }

  private IllegalStateException leftOut(String reason) {
    return new IllegalStateException(
        "View "
            + stored.name()
            + " might not include "
            + subject
            + ", because "
            + reason
            + "."
            + advice());
  }

  private static String notStarted(String source, List<Position> positions) {
    var read = positions.stream().map(it -> it.feed().name()).distinct().limit(10).toList();
    return "No instance has begun to read "
        + source
        + " from this event store: it has not started, or the view has another source. So far,"
        + " the view reads "
        + (read.isEmpty() ? "nothing" : read)
        + ".";
  }

  private String isBehind(Position position, ProjectionState state) {
    var feed = position.feed();
    if (position.instance().isEmpty()) {
      var slices = "slices " + feed.minSlice() + " to " + feed.maxSlice() + " of ";
      return "No instance reads " + (feed.isBySlices() ? slices : "") + "\"" + feed.name() + "\".";
    }
    var isPaused = state.pauseOf(position.instance()).isPaused();
    var place =
        position.offset().isPresent()
            ? "is at offset " + position.processedTo() + ", and must reach " + target
            : "has an offset that is no Sequence of this event store";
    var key = position.instance().get();
    return isPaused
        ? "Instance " + key + " is paused. It " + place + "."
        : "Instance " + key + " " + place + ". It is behind, or its handler keeps failing.";
  }

  private String advice() {
    return " See `pekko-raft ctl projections " + stored.name() + "`.";
  }

  /** Fails the wait, unless it has ended. */
  void expire(Duration timeout) {
    result.completeExceptionally(
        new TimeoutException(
            "View "
                + stored.name()
                + " does not include "
                + subject
                + " after "
                + timeout.toMillis()
                + " ms. "
                + PrintableText.line(obstacle)
                + advice()));
  }

  private void failing(CompletionStage<?> step) {
    step.whenComplete(
        (done, failure) -> {
          if (failure != null) {
            result.completeExceptionally(Causes.unwrapped(failure));
          }
        });
  }
}
