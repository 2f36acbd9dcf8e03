package io.pekkoraft.internal.ops.erasure;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListUnswept;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.SweepRequests.Holder;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a requested erasure (the removal of deleted data from the node's files) until the views
 * have deleted their rows for the deleted data. A view is a set of tables in the event store that a
 * projection fills. For example, a customer's last event makes a projection's handler delete the
 * customer's rows. If the erasure started before the handler had processed that event, the rows
 * could remain on disk.
 *
 * <p>The wait queries all Raft groups of the event store, because a row may be stored in a
 * different group than the events from which it was derived. Deleted data is hidden at once, and is
 * <em>swept</em> when its keys have been removed, either by the deleting write or later in the
 * background. The wait checks three conditions, in this order:
 *
 * <ol>
 *   <li>The deleted events have been swept. The store normally sweeps them only when the offset of
 *       each projection has passed them, or when the time limit for retaining them has expired.
 *   <li>{@link RemainingRows} finds no view that may have left a deleted event unprocessed, for
 *       example because the view was told to skip the event or because the event was swept before
 *       the view could read it.
 *   <li>The old rows of rebuilt views, and the rows of dropped views, have been swept. A rebuild
 *       processes all events again into new rows, which then replace the old rows.
 * </ol>
 *
 * A forced erasure tells the store to sweep the events without waiting for the projections, and
 * does not check the second condition. Not thread-safe.
 */
final class ProjectionWait {
  private static final Logger LOG = LoggerFactory.getLogger(NodeErasure.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Optional<String> entity;
  private final boolean isForced;
  private final RemainingRows remainingRows;

  /**
   * The offset (the position in the order of all writes to the event store) up to which deletions
   * are waited for. It is the newest offset at the time of the first successful read, and then
   * stays fixed, so that later deletions are not waited for. A wait for one entity, however, covers
   * all deletions of that entity, and uses this offset only to limit the deletions that a forced
   * erasure sweeps without waiting for the projections.
   */
  private CompletableFuture<Long> awaitedTo =
      CompletableFuture.failedFuture(
          new IllegalStateException("The newest offset of the event store has not been read yet."));

  private Optional<CompletableFuture<Optional<Obstacle>>> answer = Optional.empty();
  private Optional<Obstacle> obstacle = Optional.empty();
  private boolean isOver;
  private boolean isOverruled;

  /**
   * The reason for waiting.
   *
   * @param text sentences for the operator, which may name an entity
   * @param view the view that keeps the erasure waiting until an operator acts
   */
  record Obstacle(String text, Optional<String> view) {
    private static Optional<Obstacle> of(Optional<String> text) {
      return text.map(it -> new Obstacle(it, Optional.empty()));
    }
  }

  /**
   * Creates the wait for one erasure request.
   *
   * @param entity the persistence id whose deletion is waited for, including the prefix of its
   *     namespace (tenant), or empty to wait for all deletions
   * @param isForced whether the deleted events are removed without waiting for the projections. A
   *     projection that has not processed them may then miss them permanently
   */
  ProjectionWait(Optional<String> entity, boolean isForced) {
    this.entity = entity;
    this.isForced = isForced;
    this.remainingRows = new RemainingRows(entity, TIMEOUT);
  }

  /** Returns the view that an operator must repair, unless a forced erasure has done the job. */
  Optional<String> awaitedView() {
    return obstacle.filter(_ -> !isOverruled).flatMap(Obstacle::view);
  }

  void onLaterRequest(ProjectionWait later) {
    isOverruled |= later.isForced && (later.entity.isEmpty() || later.entity.equals(entity));
  }

  boolean isOver() {
    return isOver;
  }

  /**
   * Returns a description for the operator of what the erasure is waiting for. Returns empty before
   * the first check has produced a result, and after the wait is over.
   */
  Optional<String> obstacle() {
    return obstacle.map(Obstacle::text);
  }

  /**
   * Processes the result of the previous check if it has arrived. Then starts a new check, unless
   * the previous check is still running or the wait is over. This method does not block.
   *
   * @param onOver a callback that runs when a check finds that all conditions are met. The caller
   *     should then call this method again, so that the result is processed
   */
  void check(EventClient client, Runnable onOver) {
    if (isOver || answer.filter(it -> !it.isDone()).isPresent()) {
      return;
    }
    answer.map(CompletableFuture::join).ifPresent(this::take);
    if (!isOver) {
      answer = Optional.of(ask(client));
      answer.get().thenAccept(it -> it.ifPresentOrElse(stillWaiting -> {}, onOver));
    }
  }

  private void take(Optional<Obstacle> found) {
    if (found.isPresent() && !found.equals(obstacle)) {
      LOG.info("A requested erasure has not begun. {}", found.get().text());
    }
    obstacle = found;
    isOver = found.isEmpty();
  }

  private CompletableFuture<Optional<Obstacle>> ask(EventClient client) {
    if (awaitedTo.isCompletedExceptionally()) {
      awaitedTo =
          client
              .askAllGroups(Watch::end, TIMEOUT)
              .thenApply(ends -> ends.stream().map(GroupProgress::lastOffset).reduce(1L, Math::max))
              .toCompletableFuture();
    }
    return awaitedTo
        .thenCompose(to -> entity.isPresent() ? ofEntity(client, to) : ofAll(client, to))
        .thenApply(Obstacle::of)
        .thenCompose(
            found -> found.isPresent() || isForced ? completedStage(found) : ofViews(client))
        .thenCompose(found -> found.isPresent() ? completedStage(found) : ofOldRows(client))
        .exceptionally(e ->
            Obstacle.of(
                Optional.of(
                    "It waits for a group of the event store: " + ExceptionCauses.reasonOf(e))));
  }

  private CompletionStage<Optional<String>> ofEntity(EventClient client, long to) {
    return client
        .sweep(entity.orElseThrow(), isForced ? to : 0, TIMEOUT)
        .thenCompose(swept ->
            swept.isComplete()
                ? completedStage(Optional.empty())
                : waitingFor(swept.holders(), client));
  }

  private CompletionStage<Optional<String>> ofAll(EventClient client, long to) {
    return client
        .askAllGroups(slice -> new ReadHeld(slice, to, isForced), TIMEOUT)
        .thenCompose(groups -> {
          var behind = groups.stream().filter(group -> group.sweptTo() < to).toList();
          var holders = new TreeSet<String>();
          behind.forEach(it -> it.holders().stream().map(Holder::projection).forEach(holders::add));
          return behind.isEmpty() ? completedStage(Optional.empty()) : waitingFor(holders, client);
        });
  }

  private CompletionStage<Optional<Obstacle>> ofViews(EventClient client) {
    return ProjectionCalls.list(client, /* mayBeStale= */ false, TIMEOUT)
        .thenCompose(projections -> remainingRows.find(client, projections));
  }

  /**
   * Checks that no replaced or dropped rows of views are still waiting to be swept, and returns the
   * reason to wait otherwise. This check must run after {@link #ofViews}. In the opposite order,
   * both checks could miss the old rows of a rebuild that finishes between them. This method would
   * run before the rows wait for the sweep, and {@code ofViews} would run after they have stopped
   * belonging to the view.
   */
  private CompletionStage<Optional<Obstacle>> ofOldRows(EventClient client) {
    return client
        .askAllGroups(ListUnswept::new, TIMEOUT)
        .thenApply(groups ->
            groups.stream()
                .flatMap(List::stream)
                .findFirst()
                .map(name ->
                    "It waits for the old rows of view "
                        + name
                        + " to be removed in the background."))
        .thenApply(Obstacle::of);
  }

  private CompletionStage<Optional<String>> waitingFor(
      Collection<String> holders, EventClient client) {
    if (holders.isEmpty() || isForced) {
      return completedStage(
          Optional.of("It waits for deleted events to be removed in the background."));
    }
    return ProjectionCalls.list(client, /* mayBeStale= */ true, TIMEOUT)
        .thenApply(projections ->
            Optional.of(
                "It waits for these projections to process deleted data: "
                    + String.join(", ", holders)
                    + ". "
                    + projections.stream()
                        .filter(it -> holders.contains(it.name()))
                        .map(ProjectionWait::whyStandingStill)
                        .collect(Collectors.joining())
                    + "Let them catch up; `pekko-raft ctl projections` shows whether they fail"
                    + " or are stopped. If the application no longer has one of them, remove it"
                    + " with `ctl drop`. As a last resort, run `ctl erase --force`; these"
                    + " projections then never process the deleted data."));
  }

  /**
   * Returns a sentence for the operator, followed by a space, if the projection's stored state
   * shows that it cannot catch up without intervention. Otherwise returns the empty string. The
   * state shows this if one of the projection's instances is paused or is recorded as rejected. A
   * rejected instance was not allowed to start, for example because events that it needs had been
   * swept.
   */
  private static String whyStandingStill(ProjectionState projection) {
    var name = projection.name();
    if (projection.live().stream().anyMatch(it -> !it.gap().rejections().isEmpty())) {
      return "An instance of "
          + name
          + " was rejected: see `pekko-raft ctl projections "
          + name
          + "`. ";
    }
    var isPaused =
        projection.instances().stream()
            .anyMatch(it -> projection.pauseOf(Optional.of(it.key())).isPaused());
    return isPaused
        ? "Projection " + name + " is paused: run `pekko-raft ctl resume " + name + "`. "
        : "";
  }
}
