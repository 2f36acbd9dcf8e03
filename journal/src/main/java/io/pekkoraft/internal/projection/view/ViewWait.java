package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WaitReply;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.WaitGoal;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.SourceBacklog.Waiting;
import io.pekkoraft.internal.store.reader.FeedReader;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;

/**
 * A single wait for a view (a read model that a projection keeps in the event store) to catch up
 * with a {@link WaitGoal}, such as "event 7 of this entity". {@link ViewWaits} creates one object
 * for each call by the application. While a view is being rebuilt, it has two sets of rows, called
 * builds. The wait applies to the build that readers see, and writes nothing.
 *
 * <p>A wait normally consists of one {@link AwaitView} request to the leader of the event group
 * (the Raft group) that stores the view. The request is a long poll: the leader <em>holds</em> it
 * while it finds that the view is behind the goal. If the hold time expires first, the leader
 * responds with an <em>obstacle</em>, which describes why the view is still behind.
 *
 * <p>This class sends further requests in three cases:
 *
 * <ul>
 *   <li>The hold time has expired.
 *   <li>The store has other event groups, whose events the leader cannot inspect.
 *   <li>The projection may have left events unprocessed, for example because they were deleted and
 *       swept (physically removed) before it read them.
 * </ul>
 *
 * Each step of the wait starts when the previous step has received its response, so only {@link
 * #expire} can run concurrently with a step.
 */
final class ViewWait {
  /**
   * The maximum time for which the leader holds one request before it responds. The leader is not
   * notified when a wait is canceled, so this limit determines how long an abandoned request uses
   * the leader's resources.
   */
  static final Duration MAX_HOLD = Duration.ofSeconds(10);

  /** The outcome of the wait. If other code completes or cancels this future, the wait stops. */
  final CompletableFuture<Done> result = new CompletableFuture<>();

  private final StoredProjection stored;
  private final Duration timeout;
  private final LongSupplier nanoTime;
  private final long startNanos;
  private final String subject;

  /**
   * The most recently reported reason why the wait has not finished yet. The reason is included in
   * the message of the timeout exception.
   */
  private volatile Optional<String> obstacle = Optional.empty();

  private ViewWait(
      StoredProjection stored, Duration timeout, LongSupplier nanoTime, String subject) {
    this.stored = stored;
    this.timeout = timeout;
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
    this.subject = subject;
  }

  /**
   * Starts waiting until the view includes the given event and the earlier events of the same
   * entity. The caller must call {@link #expire} when the timeout has elapsed.
   */
  static ViewWait forEvent(
      StoredProjection stored,
      String persistenceId,
      long sequenceNr,
      Duration timeout,
      LongSupplier nanoTime) {
    var subject = "event " + sequenceNr + " of " + PrintableText.line(persistenceId);
    var wait = new ViewWait(stored, timeout, nanoTime, subject);
    var goal = new WaitGoal.Event(persistenceId, sequenceNr, Optional.empty());
    if (wait.isOnlyGroup()) {
      wait.askLeader(goal, List.of());
    } else {
      wait.failing(
          stored
              .client()
              .ask(new LocateEvent(persistenceId, sequenceNr), stored.timeout())
              .thenAccept(place -> wait.askLeader(goal.at(place), List.of())));
    }
    return wait;
  }

  /**
   * Starts waiting until the view includes all events or durable states of its sources that were
   * acknowledged before this call. The caller must call {@link #expire} when the timeout has
   * elapsed.
   */
  static ViewWait forCurrent(
      StoredProjection stored, List<String> sources, Duration timeout, LongSupplier nanoTime) {
    var wait =
        new ViewWait(
            stored, timeout, nanoTime, "all writes that were acknowledged before the call");
    wait.askLeader(new WaitGoal.Current(sources, SourceBacklog.NOW), List.of());
    return wait;
  }

  private boolean isOnlyGroup() {
    return stored.client().layout().count() == 1;
  }

  /**
   * Sends the next {@link AwaitView} request, unless the wait has finished or its timeout has
   * elapsed. This method returns no stage, because chaining each request to the previous one would
   * accumulate stages during a long wait.
   */
  private void askLeader(WaitGoal goal, List<Waiting> entries) {
    var sentAt = nanoTime.getAsLong();
    var remaining = timeout.minusNanos(sentAt - startNanos);
    if (result.isDone() || remaining.isNegative() || remaining.isZero()) {
      return;
    }
    // Until an obstacle is known, hold the request for at most about half of the remaining time, so
    // that the leader reports the obstacle in time for the timeout's error message.
    var wanted = obstacle.isPresent() ? remaining : remaining.dividedBy(2);
    var hold = Duration.ofMillis(Math.min(MAX_HOLD.toMillis(), wanted.toMillis() + 1));
    var request = new AwaitView(stored.name(), goal, isOnlyGroup(), entries, hold.toMillis());
    stored
        .client()
        .ask(request, stored.timeout().plus(hold))
        .whenComplete((reply, failure) -> {
          var cause = ExceptionCauses.unwrapped(failure);
          if (failure == null) {
            failing(completedStage(reply).thenCompose(this::onReply));
          } else if (cause instanceof SequenceConflict tooMany) {
            result.completeExceptionally(new Overloaded(tooMany.getMessage() + advice()));
          } else if (FeedReader.isOutage(cause)
              && nanoTime.getAsLong() - sentAt >= hold.toNanos()) {
            // Retry the request. After a leader change, the new leader holds the request for
            // the full hold time again, so the request can time out even though the event store
            // is available.
            obstacle = Optional.of(cause.getMessage());
            askLeader(goal, entries);
          } else {
            result.completeExceptionally(cause);
          }
        });
  }

  private CompletionStage<?> onReply(WaitReply reply) {
    if (reply.obstacle().isPresent()) {
      obstacle = Optional.of(reply.obstacle().get().text());
      askLeader(reply.goal(), List.of());
    } else if (reply.state().isPresent()) {
      return decide(reply.goal(), reply.state().get(), reply.hasSkipped());
    } else {
      result.complete(Done.done());
    }
    return completedStage(Done.done());
  }

  /**
   * Continues a wait after the leader has replied with the projection's state instead of an
   * obstacle. Such a reply means that further checks must show whether the view includes the goal.
   * The wait fails if {@link #requireReachable} rejects the goal, for example because the awaited
   * event had not been written. If the store has only one event group, this method calls {@link
   * #finish} directly. Otherwise, it first searches the groups for unprocessed events or durable
   * states, which the leader cannot do, and waits again if it finds any.
   *
   * @param hasSkipped true if the projection has skipped an envelope that may be the awaited event,
   *     or an earlier event of the same entity
   */
  private CompletionStage<?> decide(WaitGoal goal, ProjectionState state, boolean hasSkipped) {
    requireReachable(goal, state);
    if (isOnlyGroup()) {
      return finish(goal, state, hasSkipped);
    }
    var open = goal.openParts(SourcePositions.of(state));
    return stored
        .client()
        .findBacklog(open, goal.upTo(), /* mayBeStale= */ false, stored.timeout())
        .thenCompose(backlog -> {
          if (backlog.isEmpty()) {
            return finish(goal, state, hasSkipped);
          }
          askLeader(
              goal instanceof WaitGoal.Current all ? all.endingAt(backlog.end()) : goal,
              backlog.waiting());
          return completedStage(null);
        });
  }

  private void requireReachable(WaitGoal goal, ProjectionState state) {
    if (goal instanceof WaitGoal.Event event && !event.wasWritten()) {
      throw new NoSuchElementException(
          "There is no "
              + subject
              + ". The highest sequence number of that persistence id is "
              + event.place().orElseThrow().highest()
              + ". Pass the whole persistence id (such as Account|alice) and not the entity id,"
              + " and wait only after the event is stored. For a durable state, use awaitCurrent.");
    } else if (WaitGoal.hasForeignSource(state)) {
      throw new IllegalStateException(
          "A reader can't wait for view "
              + stored.name()
              + ", because its source is not a query of this event store. Instead, store a version"
              + " number in each row, and poll the row until it has the expected version.");
    }
  }

  /**
   * Completes the wait once no events up to the goal are left for the projection to read. That does
   * not prove that the events were processed, so the wait fails if a relevant event may have been
   * skipped (passed without processing it), or swept (physically removed) before the projection
   * read it. A wait for {@link WaitGoal.Current} normally ignores swept events whose loss the
   * application or an operator has accepted.
   *
   * <p>The store keeps a list of the skipped events. A skip that is on the list normally fails only
   * a wait for that event or for a later event of the same entity. A wait for {@link
   * WaitGoal.Current} ignores the listed skips, because a single skip would otherwise make all
   * later waits of that kind fail.
   *
   * <p>Every wait fails if the list may be incomplete, because it is then unknown which events the
   * view lacks. This happens in three cases:
   *
   * <ul>
   *   <li>The list has reached its size limit, and further skips were left out.
   *   <li>An offset of the projection was set manually.
   *   <li>The application made the projection start at a given offset instead of at the beginning
   *       of its source.
   * </ul>
   *
   * @param hasSkipped true if the list may contain the awaited event, or an earlier event of the
   *     same entity
   */
  private CompletionStage<Void> finish(WaitGoal goal, ProjectionState state, boolean hasSkipped) {
    if (state.skips().isMoved() || state.skips().hasUnlisted()) {
      throw leftOut("it is incomplete");
    } else if (hasSkipped) {
      throw leftOut("its projection has skipped an event that may be this one or an earlier one");
    }
    var reason =
        goal instanceof WaitGoal.Event event
            ? whyEntityIsIncomplete(event, state)
                .thenCombine(ifAnyIsGivenUp(event, state), (one, other) -> one.or(() -> other))
            : ifAnyIsMissed(state, "its projection has missed an event");
    return reason.thenAccept(found -> {
      if (found.isPresent()) {
        throw leftOut(found.get());
      }
      result.complete(Done.done());
    });
  }

  /**
   * Returns the reason why the view may have missed deleted events of the awaited entity, or empty
   * if this method finds no such reason.
   *
   * <p>A projection has a gap if deleted events were swept (physically removed) before it read
   * them. The event store does not record which entities a gap affects, but an entity that still
   * has all of its events cannot be affected. This method looks up the entity again, because some
   * of its events may have been swept during the wait.
   */
  private CompletionStage<Optional<String>> whyEntityIsIncomplete(
      WaitGoal.Event event, ProjectionState state) {
    if (event.wasGone() && event.isReadOnlyByTags(state)) {
      throw new IllegalStateException(
          "View "
              + stored.name()
              + " might not include the event, because the event was deleted, and the store no"
              + " longer knows its tags. Use awaitCurrent instead, and pass the tags that the view"
              + " reads.");
    }
    var missed =
        "its projection has missed deleted events, and some may be of this entity. Use awaitCurrent"
            + " if it is acceptable that the view is missing those events";
    return stored
        .client()
        .ask(new LocateEvent(event.persistenceId(), event.sequenceNr()), stored.timeout())
        .thenCompose(now -> {
          if (!now.hasSweptEvents() && !event.wasGone()) {
            return completedStage(Optional.empty());
          }
          return state.gap().acceptedTo() > 0
              ? completedStage(Optional.of(missed))
              : ifAnyIsMissed(state, "its projection has missed deleted events");
        });
  }

  private CompletionStage<Optional<String>> ifAnyIsGivenUp(
      WaitGoal.Event event, ProjectionState state) {
    var reason = "a retired instance has not processed events that may be of this entity";
    return new GapDetector(stored, state.header().buildNumber())
        .hasEventsAfter(state, event.givenUpParts(state), /* mayBeStale= */ false)
        .thenApply(hasEvents -> hasEvents ? Optional.of(reason) : Optional.empty());
  }

  /**
   * Returns {@code reason} if events that the projection needs were swept (physically removed)
   * before it read them, or empty otherwise. Events normally do not count if the application or an
   * operator has accepted their loss. This check is needed because a search for unprocessed events
   * cannot find swept events.
   */
  private CompletionStage<Optional<String>> ifAnyIsMissed(ProjectionState state, String reason) {
    return new GapDetector(stored, state.header().buildNumber())
        .lacksSweptEvents(state)
        .thenApply(isMissed -> Optional.of(reason).filter(it -> isMissed));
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

  private String advice() {
    return " See `pekko-raft ctl projections " + stored.name() + "`.";
  }

  /** Fails the wait with a {@link TimeoutException}, unless the wait has already finished. */
  void expire() {
    result.completeExceptionally(
        new TimeoutException(
            "View "
                + stored.name()
                + " does not include "
                + subject
                + " after "
                + timeout.toMillis()
                + " ms. "
                + PrintableText.line(obstacle.orElse("The event store has not answered."))
                + advice()));
  }

  private void failing(CompletionStage<?> step) {
    step.whenComplete((done, failure) -> {
      if (failure != null) {
        result.completeExceptionally(ExceptionCauses.unwrapped(failure));
      }
    });
  }
}
