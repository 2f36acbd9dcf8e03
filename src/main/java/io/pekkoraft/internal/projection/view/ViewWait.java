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
 * One wait of a reader, until the served generation of a view includes a {@link WaitGoal}. It
 * writes nothing.
 *
 * <p>A wait is normally one {@link AwaitView}, which the leader of the view's group holds until the
 * view has passed the goal. This class sends further requests in three cases: the hold has expired,
 * the events lie in other groups, or the view may have skipped or missed some of them.
 *
 * <p>Each step follows the answer to the one before it, so only {@link #expire} runs beside them.
 */
final class ViewWait {
  /** The leader does not learn of a cancellation, and frees the request after at most this time. */
  static final Duration MAX_HOLD = Duration.ofSeconds(10);

  /** Completing it from outside ends the wait. */
  final CompletableFuture<Done> result = new CompletableFuture<>();

  private final StoredProjection stored;
  private final Duration timeout;
  private final LongSupplier nanoTime;
  private final long startNanos;
  private final String subject;

  /** What the leader has last reported, for the message of a timeout. */
  private volatile Optional<String> obstacle = Optional.empty();

  private ViewWait(
      StoredProjection stored, Duration timeout, LongSupplier nanoTime, String subject) {
    this.stored = stored;
    this.timeout = timeout;
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
    this.subject = subject;
  }

  /** The caller must call {@link #expire} after the timeout. */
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

  /** The caller must call {@link #expire} after the timeout. */
  static ViewWait forCurrent(
      StoredProjection stored, List<String> sources, Duration timeout, LongSupplier nanoTime) {
    var wait = new ViewWait(stored, timeout, nanoTime, "all that was acknowledged before the call");
    wait.askLeader(new WaitGoal.Current(sources, SourceBacklog.NOW), List.of());
    return wait;
  }

  private boolean isOnlyGroup() {
    return stored.client().layout().count() == 1;
  }

  /** The requests are not chained, because a long wait would pile their stages up. */
  private void askLeader(WaitGoal goal, List<Waiting> entries) {
    var sentAt = nanoTime.getAsLong();
    var remaining = timeout.minusNanos(sentAt - startNanos);
    if (result.isDone() || remaining.isNegative() || remaining.isZero()) {
      return;
    }
    // The first hold expires before the timeout, so that the timeout's message has the obstacle.
    var wanted = obstacle.isPresent() ? remaining : remaining.dividedBy(2);
    var hold = Duration.ofMillis(Math.min(MAX_HOLD.toMillis(), wanted.toMillis() + 1));
    var request = new AwaitView(stored.name(), goal, isOnlyGroup(), entries, hold.toMillis());
    stored
        .client()
        .ask(request, stored.timeout().plus(hold))
        .whenComplete(
            (reply, failure) -> {
              var cause = ExceptionCauses.unwrapped(failure);
              if (failure == null) {
                failing(completedStage(reply).thenCompose(this::onReply));
              } else if (cause instanceof SequenceConflict tooMany) {
                result.completeExceptionally(new Overloaded(tooMany.getMessage() + advice()));
              } else if (FeedReader.isOutage(cause)
                  && nanoTime.getAsLong() - sentAt >= hold.toNanos()) {
                // A new leader begins the hold anew, so the request can time out without an outage.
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

  /** Decides what the leader could not. It has found no part of the source that is behind. */
  private CompletionStage<?> decide(WaitGoal goal, ProjectionState state, boolean hasSkipped) {
    requireReachable(goal, state);
    if (isOnlyGroup()) {
      return finish(goal, state, hasSkipped);
    }
    var open = goal.openParts(SourcePositions.of(state));
    return stored
        .client()
        .findBacklog(open, goal.upTo(), /* mayBeStale= */ false, stored.timeout())
        .thenCompose(
            backlog -> {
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
              + ", whose highest sequence number is "
              + event.place().orElseThrow().highest()
              + ". Wait only after the event is stored. For a durable state, use awaitCurrent.");
    } else if (WaitGoal.hasForeignSource(state)) {
      throw new IllegalStateException(
          "A reader can't wait for view "
              + stored.name()
              + ", because its source is no query of this event store. Keep a version in its rows,"
              + " and read until that is reached.");
    }
  }

  /** The offsets have passed the goal. That does not prove that the view has processed it. */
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
    return reason.thenAccept(
        found -> {
          if (found.isPresent()) {
            throw leftOut(found.get());
          }
          result.complete(Done.done());
        });
  }

  /**
   * Looks the entity up again, because events may have been swept during the wait. The store does
   * not know whose events a gap has, but an entity that still has all its events has none in it.
   */
  private CompletionStage<Optional<String>> whyEntityIsIncomplete(
      WaitGoal.Event event, ProjectionState state) {
    if (event.wasGone() && event.isReadOnlyByTags(state)) {
      throw new IllegalStateException(
          "View "
              + stored.name()
              + " may lack the event, because that is deleted, and the store no longer knows its"
              + " tags. Use awaitCurrent, which names the tags.");
    }
    var missed =
        "its projection has missed deleted events, and some may be of this entity. Use"
            + " awaitCurrent if the view may lack them";
    return stored
        .client()
        .ask(new LocateEvent(event.persistenceId(), event.sequenceNr()), stored.timeout())
        .thenCompose(
            now -> {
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

  /** An event that was swept is in no backlog, even if the projection has not read it. */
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

  /** Fails the wait, unless it has ended. */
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
    step.whenComplete(
        (done, failure) -> {
          if (failure != null) {
            result.completeExceptionally(ExceptionCauses.unwrapped(failure));
          }
        });
  }
}
