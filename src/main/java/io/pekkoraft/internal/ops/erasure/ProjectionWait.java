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
 * Keeps a requested erasure from beginning while a view may still have the rows that its handler
 * deletes for the erased data. It asks all groups, since such a row may be in another group than
 * its events. The wait has three conditions, which it checks in this order:
 *
 * <ol>
 *   <li>The deleted events are swept, so the offset of each projection has passed them.
 *   <li>No view has passed them without processing them ({@link RemainingRows}).
 *   <li>The rows that a rebuild has replaced, and those of a dropped view, are swept.
 * </ol>
 *
 * <p>A forced erasure cuts the first condition short, and leaves out the second. Not thread-safe.
 */
final class ProjectionWait {
  private static final Logger LOG = LoggerFactory.getLogger(NodeErasure.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Optional<String> entity;
  private final boolean isForced;
  private final RemainingRows remainingRows;

  /** The deletions up to this offset count, so that later ones can't prolong the wait. */
  private CompletableFuture<Long> awaitedTo =
      CompletableFuture.failedFuture(new IllegalStateException("It was not read yet."));

  private Optional<CompletableFuture<Optional<String>>> answer = Optional.empty();
  private Optional<String> obstacle = Optional.empty();
  private boolean isOver;

  /**
   * @param entity the qualified id whose deletion counts; empty for all
   * @param isForced whether these deletions stop waiting, which gives the projections a gap
   */
  ProjectionWait(Optional<String> entity, boolean isForced) {
    this.entity = entity;
    this.isForced = isForced;
    this.remainingRows = new RemainingRows(entity, TIMEOUT);
  }

  boolean isOver() {
    return isOver;
  }

  /** What the erasure waits for, as a sentence; empty before the first answer, and at the end. */
  Optional<String> obstacle() {
    return obstacle;
  }

  /**
   * Takes the answer of the groups, and asks them again if the wait is not over.
   *
   * @param onOver is called when an answer has come that ends the wait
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

  private void take(Optional<String> found) {
    if (found.isPresent() && !found.equals(obstacle)) {
      LOG.info("A requested erasure has not begun. {}", found.get());
    }
    obstacle = found;
    isOver = found.isEmpty();
  }

  private CompletableFuture<Optional<String>> ask(EventClient client) {
    if (awaitedTo.isCompletedExceptionally()) {
      awaitedTo =
          client
              .askAllGroups(Watch::end, TIMEOUT)
              .thenApply(ends -> ends.stream().map(GroupProgress::lastOffset).reduce(1L, Math::max))
              .toCompletableFuture();
    }
    return awaitedTo
        .thenCompose(to -> entity.isPresent() ? ofEntity(client, to) : ofAll(client, to))
        .thenCompose(
            found -> found.isPresent() || isForced ? completedStage(found) : ofViews(client))
        .thenCompose(found -> found.isPresent() ? completedStage(found) : ofOldRows(client))
        .exceptionally(
            e ->
                Optional.of(
                    "It waits for a group of the event store: " + ExceptionCauses.reasonOf(e)));
  }

  private CompletionStage<Optional<String>> ofEntity(EventClient client, long to) {
    return client
        .sweep(entity.orElseThrow(), isForced ? to : 0, TIMEOUT)
        .thenCompose(
            swept ->
                swept.isComplete()
                    ? completedStage(Optional.empty())
                    : waitingFor(swept.holders(), client));
  }

  private CompletionStage<Optional<String>> ofAll(EventClient client, long to) {
    return client
        .askAllGroups(slice -> new ReadHeld(slice, to, isForced), TIMEOUT)
        .thenCompose(
            groups -> {
              var behind = groups.stream().filter(group -> group.sweptTo() < to).toList();
              var holders = new TreeSet<String>();
              behind.forEach(
                  it -> it.holders().stream().map(Holder::projection).forEach(holders::add));
              return behind.isEmpty()
                  ? completedStage(Optional.empty())
                  : waitingFor(holders, client);
            });
  }

  private CompletionStage<Optional<String>> ofViews(EventClient client) {
    return ProjectionCalls.list(client, /* mayBeStale= */ false, TIMEOUT)
        .thenCompose(projections -> remainingRows.find(client, projections));
  }

  /** It follows {@link #ofViews}, which no longer sees a generation whose sweep has begun. */
  private CompletionStage<Optional<String>> ofOldRows(EventClient client) {
    return client
        .askAllGroups(ListUnswept::new, TIMEOUT)
        .thenApply(
            groups ->
                groups.stream()
                    .flatMap(List::stream)
                    .findFirst()
                    .map(name -> "It waits for the old rows of view " + name + " to be swept."));
  }

  private CompletionStage<Optional<String>> waitingFor(
      Collection<String> holders, EventClient client) {
    if (holders.isEmpty() || isForced) {
      return completedStage(Optional.of("It waits for deleted events to be swept."));
    }
    return ProjectionCalls.list(client, /* mayBeStale= */ true, TIMEOUT)
        .thenApply(
            projections ->
                Optional.of(
                    "It waits for these projections to process deleted data: "
                        + String.join(", ", holders)
                        + ". "
                        + projections.stream()
                            .filter(it -> holders.contains(it.name()))
                            .map(ProjectionWait::whyStandingStill)
                            .collect(Collectors.joining())
                        + "Let them catch up; `pekko-raft ctl projections` shows whether they fail"
                        + " or are stopped. If the application no longer has one of them, remove"
                        + " it with `ctl drop`. As a last resort, let them miss the data with `ctl"
                        + " erase --force`."));
  }

  /**
   * A sentence and a space if the projection can't catch up without an operator; otherwise empty.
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
