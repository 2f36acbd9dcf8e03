package io.pekkoraft.internal.projection.admin;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Failure;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.plugin.query.FeedLookup;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Lists the events that a projection has skipped, and lets an operator skip an event on which an
 * instance (the part of a projection that has one {@code ProjectionId}) keeps failing.
 *
 * <p>Simply moving the offset past the event would be wrong in two ways. It would also skip the
 * earlier events that the instance has buffered but not committed, and it would skip the event even
 * if processing it has succeeded in the meantime. Therefore the operator only stores a <em>skip
 * order</em>, which names the instance and the offset of the event. The instance tries the event
 * once more, and skips it if it fails again.
 *
 * <p>While a view (the tables that a projection fills) is being rebuilt from the first event, it
 * has two builds (sets of offsets and rows): the old build that readers use, and the new build. The
 * skip order can be stored in both builds.
 */
public record ProjectionSkips(
    ActorSystem<?> system, ProjectionMonitor monitor, StoredProjection stored) {
  private static final int PARALLEL_LOOKUPS = 8;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /**
   * Returns the skipped events of the given build, oldest first. The stored list has a size limit,
   * and skips beyond that limit are not included.
   */
  public CompletionStage<List<SkippedEvent>> list(ProjectionState state) {
    var feeds = SourcePositions.of(state).stream().map(Position::feed).distinct().toList();
    var source = new FeedLookup(system, feeds);
    var order =
        Comparator.comparingLong(SkipRecord::at).thenComparing(it -> it.number().orElse(0L));
    return Source.completionStage(skipsOf(state))
        .mapConcat(skips -> skips.stream().sorted(order).toList())
        .mapAsync(PARALLEL_LOOKUPS, skip -> eventOf(skip, source).thenApply(it -> shown(skip, it)))
        .runWith(Sink.seq(), system);
  }

  private CompletionStage<List<SkipRecord>> skipsOf(ProjectionState state) {
    return stored.read(new ReadSkips(stored.name(), state.header().buildNumber()));
  }

  /**
   * Returns the persistence id and sequence number of a skipped event. If the skip record does not
   * contain them, this method tries to look the event up by its offset. The result is empty if, for
   * example, the event has been deleted or is not from this event store.
   */
  private static CompletionStage<Optional<SkipRecord.Event>> eventOf(
      SkipRecord skip, FeedLookup source) {
    return skip.number()
        .filter(offset ->
            offset > 0 && skip.reason() != SkipRecord.Reason.MOVED && skip.event().isEmpty())
        .map(offset ->
            source.at(Offsets.ofWhole(offset)).thenApply(it -> it.map(SkipRecord.Event::of)))
        .orElse(completedStage(skip.event()));
  }

  private static SkippedEvent shown(SkipRecord skip, Optional<SkipRecord.Event> event) {
    return new SkippedEvent(
        skip.instance(),
        skip.offset(),
        event.map(SkipRecord.Event::persistenceId),
        event.map(SkipRecord.Event::number),
        SkippedEvent.Reason.valueOf(skip.reason().name()),
        Optional.of(skip.cause()).filter(it -> !it.isEmpty()),
        Instant.ofEpochMilli(skip.at()));
  }

  /**
   * Orders an instance to skip the event at an offset. The returned stage completes when the
   * instance has recorded the skip. It normally fails with an {@link IllegalStateException} if the
   * instance does not skip the event within the timeout.
   *
   * <p>No order is stored if the instance is not failing on that event and has no pending order for
   * it. The stage then succeeds if the event is already in the {@linkplain #list list} of skipped
   * events, and fails otherwise.
   *
   * @param key the key of the instance's {@code ProjectionId}
   */
  public CompletionStage<Done> skip(ProjectionState state, String key, String offset) {
    return monitor
        .status(state)
        .thenCompose(status -> {
          var failing =
              state.live().stream()
                  .filter(it -> !it.header().isFrozen())
                  .filter(it -> isAt(it, statusOf(it, state, status), key, offset))
                  .toList();
          return failing.isEmpty()
              ? requireSkipped(state, status, key, offset)
              : CompletionStages.all(failing.stream().map(it -> order(it, key, offset)).toList())
                  .thenApply(all -> Done.done());
        });
  }

  /**
   * Returns true if the instance is failing at the given offset or, when it reports no failing
   * offset, has a pending skip order for that offset. The second case is needed because an instance
   * resets its failure count when it receives an order, which is before it has skipped the event.
   */
  private static boolean isAt(
      ProjectionState state, ProjectionStatus status, String key, String offset) {
    return failingAt(status, key).or(() -> state.skips().orderOf(key)).equals(Optional.of(offset));
  }

  private static ProjectionStatus statusOf(
      ProjectionState build, ProjectionState served, ProjectionStatus status) {
    var isServed = build.header().buildNumber() == served.header().buildNumber();
    return isServed ? status : status.rebuild().orElseThrow().progress();
  }

  private static Optional<String> failingAt(ProjectionStatus status, String key) {
    return status.instances().stream()
        .filter(it -> it.key().equals(key) && it.failuresInARow() > 0)
        .findAny()
        .flatMap(ProjectionStatus.Instance::lastFailure)
        .flatMap(Failure::offset);
  }

  /**
   * Succeeds if the event is already in the stored list of skipped events, and fails otherwise.
   * This normally allows an operator to repeat a successful skip command without an error.
   */
  private CompletionStage<Done> requireSkipped(
      ProjectionState state, ProjectionStatus status, String key, String offset) {
    return CompletionStages.all(state.live().stream().map(it -> isListed(it, key, offset)).toList())
        .thenApply(listed -> {
          if (!listed.contains(true)) {
            throw notSkipped(key, offset, failingAt(status, key), "is not failing on that event");
          }
          return Done.done();
        });
  }

  private CompletionStage<Boolean> isListed(ProjectionState state, String key, String offset) {
    return skipsOf(state)
        .thenApply(skips ->
            skips.stream()
                .filter(it -> it.reason() != SkipRecord.Reason.MOVED)
                .anyMatch(it -> it.instance().equals(key) && it.offset().equals(offset)));
  }

  private CompletionStage<Done> order(ProjectionState state, String key, String offset) {
    var build = state.header().buildNumber();
    return Source.completionStage(stored.write(new OrderSkip(stored.name(), build, key, offset)))
        .flatMapConcat(isStored -> Source.tick(POLL_INTERVAL, POLL_INTERVAL, Done.done()))
        .mapAsync(1, tick -> isFollowed(build, key, offset))
        .filter(Boolean::booleanValue)
        .takeWithin(stored.timeout())
        .orElse(Source.single(false))
        .map(isFollowed -> {
          if (!isFollowed) {
            throw notSkipped(
                key,
                offset,
                Optional.empty(),
                "has not failed on that event again within "
                    + stored.timeout().toMillis()
                    + " ms. The instance will still skip the event if it fails on it later");
          }
          return Done.done();
        })
        .runWith(Sink.head(), system);
  }

  /**
   * Returns true if the skip order counts as carried out, and false if the order is still pending.
   * An order that is no longer pending counts as carried out if the list of skipped events contains
   * the event or has overflowed. The stage fails if it finds that the order can no longer take
   * effect, for example because the instance has processed the event and now fails on another one.
   */
  private CompletionStage<Boolean> isFollowed(long build, String key, String offset) {
    // Read the failing offset first and the stored order last. With the reads reversed, the
    // instance could skip the event and fail on the next event between them. This method would then
    // see a pending order and a failure at another offset, and wrongly conclude that the instance
    // had processed the event without a skip.
    return failingAt(build, key)
        .thenCompose(at ->
            stored
                .state(Optional.empty())
                .thenApply(served ->
                    served
                        .in(build)
                        .orElseThrow(() ->
                            notSkipped(key, offset, Optional.empty(), "was rebuilt or dropped")))
                .thenCompose(state -> isFollowed(state, at, key, offset)));
  }

  private CompletionStage<Optional<String>> failingAt(long build, String key) {
    return stored
        .state(Optional.empty())
        .thenCompose(served ->
            monitor
                .status(served)
                .thenApply(status ->
                    served
                        .in(build)
                        .flatMap(state -> failingAt(statusOf(state, served, status), key))));
  }

  private CompletionStage<Boolean> isFollowed(
      ProjectionState state, Optional<String> failingAt, String key, String offset) {
    if (state.skips().orderOf(key).equals(Optional.of(offset))) {
      if (failingAt.isPresent() && !failingAt.get().equals(offset)) {
        throw notSkipped(key, offset, failingAt, "has processed it");
      }
      return completedStage(false);
    }
    return isListed(state, key, offset)
        .thenApply(isListed -> {
          if (!isListed && !state.skips().hasUnlisted()) {
            throw notSkipped(
                key,
                offset,
                Optional.empty(),
                "has received another request to skip an event in the meantime");
          }
          return true;
        });
  }

  private IllegalStateException notSkipped(
      String key, String offset, Optional<String> failingAt, String reason) {
    return new IllegalStateException(
        "The event at offset "
            + PrintableText.line(offset)
            + " is not skipped, because instance "
            + key
            + " of projection "
            + stored.name()
            + " "
            + reason
            + failingAt.map(at -> ". It fails at offset " + PrintableText.line(at)).orElse("")
            + ". See `pekko-raft ctl projections "
            + stored.name()
            + "`.");
  }
}
