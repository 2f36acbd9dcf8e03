package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.query.FeedLookup;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.TimestampOffset;
import scala.collection.immutable.Map$;

/**
 * Sets the offset of a projection instance manually, for an operator or for Pekko's {@code
 * ProjectionManagement}. In this class, "this store" is the library's event store, as opposed to
 * other sources that a projection may read.
 *
 * <p>A record of the move is stored atomically with the new offset. The record is normally added to
 * the projection's list of skipped envelopes, which shows operators what the projection has passed
 * without processing it. If the projection has a view (a read model in the event store), the
 * projection's status then reports the view as <em>incomplete</em>, because the view may have
 * missed or repeated events.
 *
 * @param state the state of the projection on which the move is based. The move normally fails if
 *     the offset has changed since this state was read
 * @param key the key of the instance
 */
public record OffsetMove(
    ActorSystem<?> system, StoredProjection stored, ProjectionState state, String key) {
  /**
   * The minimum difference between the offsets that this store assigns to two entries (stored
   * events or durable states). The lowest two bits of an offset are reserved to number the parts
   * into which an event adapter may split an event. An offset that a migration has imported from
   * another journal has no such bits, so imported offsets may differ by 1.
   */
  private static final int DISTANCE = 4;

  private List<Position> positions() {
    return SourcePositions.of(state).stream()
        .filter(it -> it.instance().equals(Optional.of(key)))
        .toList();
  }

  public boolean readsThisStore() {
    return !positions().isEmpty();
  }

  /**
   * Checks that an operator may set the offset. The instance's source must be this store, and the
   * instance must be paused. If the projection has a view, the operator must also force the move. A
   * move through {@code ProjectionManagement} does not use this check, because Pekko stops the
   * instance itself.
   *
   * @param force true if the operator accepts that the view becomes incomplete
   * @throws IllegalStateException if the move is not allowed
   */
  public void requireAllowed(boolean force) {
    if (!readsThisStore()) {
      throw refusal("it reads nothing from this store. Use ProjectionManagement.updateOffset");
    } else if (state.view().isPresent() && !force) {
      throw refusal(
          "its view would lack events or count them twice. To skip an event on which the instance"
              + " fails, use `pekko-raft ctl skip`. Otherwise, rebuild the view. To accept an"
              + " incomplete view, force the move (--force)");
    } else if (!state.pauseOf(Optional.of(key)).isPaused()) {
      throw refusal("the instance is not paused. Pause it first");
    }
  }

  private IllegalStateException refusal(String reason) {
    return new IllegalStateException(
        "The offset of instance "
            + PrintableText.line(key)
            + " of "
            + state.name()
            + " is not set, because "
            + reason
            + ".");
  }

  private FeedLookup source() {
    return new FeedLookup(system, positions().stream().map(Position::feed).distinct().toList());
  }

  private CompletionStage<Long> endOfStore() {
    return PluginStore.get(system).readers().currentOffset();
  }

  /**
   * Sets the offset so that the instance continues with its first event at or after the given time.
   */
  public CompletionStage<Done> toTime(Instant time) {
    if (time.isAfter(Instant.ofEpochMilli(ClusterClock.get(system).read().millis()))) {
      throw new IllegalArgumentException("The time " + time + " is in the future.");
    }
    var start = TimestampOffset.apply(time, Map$.MODULE$.empty());
    return endOfStore()
        .thenCompose(
            end -> source().first(start).thenApply(it -> it.map(OffsetMove::before).orElse(end)))
        .thenCompose(this::commit);
  }

  private static long before(Entry entry) {
    return entry.offset() - (Offsets.isImported(entry.offset()) ? 1 : DISTANCE);
  }

  /** Sets the offset so that the instance continues after the given offset of this store. */
  public CompletionStage<Done> toOffset(long offset) {
    var from = positions().stream().mapToLong(Position::processedTo).min().orElseThrow();
    if (offset < 0) {
      throw new IllegalArgumentException(
          "The offset must not be negative, but was " + offset + ".");
    } else if (offset <= from) {
      return commit(offset);
    }
    return source()
        .first(Offset.sequence(from))
        .thenAccept(next -> requirePassesAnEvent(from, offset, next))
        .thenCompose(done -> endOfStore())
        .thenCompose(end -> {
          if (offset > end) {
            throw new IllegalArgumentException(
                "Offset " + offset + " is beyond the end of the store, which is " + end + ".");
          }
          return commit(offset);
        });
  }

  /**
   * Rejects a forward move that would skip no event. An operator may try to skip an event by adding
   * one to the offset, but that normally has no effect in this store, whose offsets are not
   * consecutive. A move is therefore normally rejected if it stops before the next event. If there
   * is no next event, only the typical mistake, a move by exactly one, is rejected.
   */
  private void requirePassesAnEvent(long from, long offset, Optional<Entry> next) {
    if (next.map(it -> it.offset() > Offsets.ofWhole(offset)).orElse(offset == from + 1)) {
      throw new IllegalArgumentException(
          "Offset "
              + offset
              + " would skip no event of projection "
              + state.name()
              + ", because offsets are not consecutive numbers. "
              + next.map(it -> "Its next event has offset " + it.offset() + ". ").orElse("")
              + "To skip the event on which an instance fails, use `pekko-raft ctl skip`.");
    }
  }

  private CompletionStage<Done> commit(long offset) {
    var before = state.offsetOf(key);
    var value = Optional.of(SourcePositions.payloadOf(offset));
    return value.equals(before.value())
        ? CompletableFuture.completedStage(Done.done())
        : commit(List.of(before.next(0, value)), Long.toString(offset));
  }

  /**
   * Stores the given offsets together with a record of the move.
   *
   * @param text the new offset as text, for the list of skipped envelopes
   */
  public CompletionStage<Done> commit(List<StoredOffset> offsets, String text) {
    var now = ClusterClock.get(system).read().millis();
    var move = new SkipRecord(key, text, SkipRecord.Reason.MOVED, "", now);
    var buildNumber = state.header().buildNumber();
    return stored
        .write(new Commit(state.name(), buildNumber, offsets, Optional.empty(), List.of(move)))
        .thenApply(outcome -> {
          if (outcome == Outcome.TOO_LARGE) {
            throw new IllegalArgumentException(
                "The offset is too large for pekko-raft.proposals.max-command-size.");
          } else if (outcome != Outcome.COMMITTED) {
            throw new IllegalStateException(
                "The offset is not set, because projection "
                    + state.name()
                    + " has changed meanwhile. Look at its status, and try again.");
          }
          return Done.done();
        });
  }
}
