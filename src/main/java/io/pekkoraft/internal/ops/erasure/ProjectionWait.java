package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.SweepRequests.Holder;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a requested erasure from beginning while deleted events are held back for projections.
 * Their bytes would stay, and so would the rows that a handler deletes for them. It asks all
 * groups, since such a row may be in another group than its events. Not thread-safe.
 */
final class ProjectionWait {
  private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Optional<String> entity;
  private final boolean isForced;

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
        .exceptionally(
            e -> Optional.of("It waits for a group of the event store: " + Causes.reasonOf(e)));
  }

  private CompletionStage<Optional<String>> ofEntity(EventClient client, long to) {
    return client
        .sweep(entity.orElseThrow(), isForced ? to : 0, TIMEOUT)
        .thenApply(
            swept ->
                swept.isComplete() ? Optional.empty() : Optional.of(waitingFor(swept.holders())));
  }

  private CompletionStage<Optional<String>> ofAll(EventClient client, long to) {
    return client
        .askAllGroups(slice -> new ReadHeld(slice, to, isForced), TIMEOUT)
        .thenApply(
            groups -> {
              var behind = groups.stream().filter(group -> group.sweptTo() < to).toList();
              var holders = new TreeSet<String>();
              behind.forEach(
                  it -> it.holders().stream().map(Holder::projection).forEach(holders::add));
              return behind.isEmpty() ? Optional.empty() : Optional.of(waitingFor(holders));
            });
  }

  private String waitingFor(Collection<String> projections) {
    return projections.isEmpty() || isForced
        ? "It waits for deleted events to be swept."
        : "It waits for these projections to process deleted data: "
            + String.join(", ", projections)
            + ". Let them catch up, or accept that they miss it with `pekko-raft ctl erase"
            + " --force`.";
  }
}
