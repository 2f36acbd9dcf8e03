package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimeBasedUUID;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.projection.MergeableOffset;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that a run can store the offset of each envelope without losing or repeating an event.
 *
 * <p>A restarted instance continues after its stored offset. So to store offset 10 is to claim that
 * the source has delivered everything up to 10. The application's source can break that claim:
 *
 * <ul>
 *   <li>It <em>merges</em> queries. One delivers 10 while the other has not reached 5 yet. The
 *       queries of this store report their positions, so envelope 10 is rejected on arrival.
 *   <li>It <em>splits</em> an event into two envelopes with offset 10. {@link Lookahead} keeps the
 *       first from the handler if the second follows at once.
 *   <li>It <em>reorders</em> envelopes, so that 5 follows 10. When 10 arrives, nothing tells that
 *       from a filter which has dropped 5. When 5 arrives, the run begins no further commit. If one
 *       has already begun, the {@link Violation} says that an event is lost.
 *   <li>It <em>repeats</em> envelopes. Only a handler that is called at least once may get those.
 * </ul>
 *
 * <p>Thread-safe, because queries, the stream and the commits may run on different threads.
 */
final class SourceOrder {
  /** A source that goes back to one of so many latest offsets is known to repeat envelopes. */
  private static final int REMEMBERED_OFFSETS = 1024;

  private static final String SEVERAL_QUERIES =
      "To read several entity types, use RaftProjection.eventsBySlices with a list of them. To read"
          + " several tags, give each tag an instance of its own.";

  /** How often each envelope must take effect. */
  enum Guarantee {
    EXACTLY_ONCE,
    AT_LEAST_ONCE,
    AT_MOST_ONCE
  }

  /** The source, or the flow of a handler, is unfit for a projection. */
  static final class Violation extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    /** Whether a commit may have passed an envelope that the handler will now never get. */
    final boolean losesEvent;

    private Violation(String problem, boolean losesEvent) {
      super(
          problem
              + (losesEvent
                  ? " The stored offset may have passed that envelope already, so the projection is"
                      + " marked as incomplete. Rebuild it after the correction."
                  : ""));
      this.losesEvent = losesEvent;
    }
  }

  private final Guarantee guarantee;

  /** For the feeds of each query in the source, the offset up to which it has passed all on. */
  private final Map<List<Feed>, Long> queryPositions = new HashMap<>();

  private boolean hasQueryDelivered;

  /** A current query gives one offset to all states that have changed while it ran. */
  private boolean hasCurrentStates;

  /** The offset after which the source has begun; null if it has begun with its first envelope. */
  private @Nullable Object start;

  // Null before the first envelope.
  private @Nullable Object firstOffset;
  private @Nullable ReceivedEnvelope<?> previous;

  /** Oldest first. */
  private final Set<Object> latestOffsets = new LinkedHashSet<>();

  /** The ordinal of the last envelope that has left the flow of the handler. */
  private long lastOutOfFlow = -1;

  /** The offset of the run's latest commit, which may still be under way; null before the first. */
  private @Nullable Object committing;

  /** The offsets that no further commit may store, after a violation. */
  private Predicate<Object> barred = offset -> false;

  SourceOrder(Guarantee guarantee) {
    this.guarantee = guarantee;
  }

  // From the queries

  /** A current query that is opened for an element of another query only looks something up. */
  synchronized void opens(FeedQuery query) {
    if (query.isLive() || !hasQueryDelivered) {
      queryPositions.merge(query.feeds(), query.after(), Math::max);
    }
    hasCurrentStates |= !query.isLive() && query.firstFeed().isOfStates();
  }

  synchronized void delivers(FeedQuery query, long offset) {
    hasQueryDelivered = true;
    queryPositions.computeIfPresent(query.feeds(), (feeds, position) -> Math.max(position, offset));
  }

  // From the stream

  /** Call it before the source is opened. */
  synchronized void beginsAfter(Optional<Object> offset) {
    start = offset.orElse(null);
  }

  /**
   * Checks the next envelope of the source.
   *
   * @throws Violation if the envelope must not reach the handler
   */
  synchronized void verify(ReceivedEnvelope<?> next) {
    var offset = next.offset();
    requireNoQueryBehind(offset);
    var last = previous == null ? start : previous.offset();
    // For other offsets, the source may well resume before the stored one, which loses nothing.
    var isChecked =
        guarantee != Guarantee.AT_LEAST_ONCE
            || offset instanceof Sequence
            || offset instanceof MergeableOffset;
    if (isChecked && offset.equals(last)) {
      verifySameOffset(next);
    } else if (isChecked && isBefore(offset, last)) {
      verifyEarlierOffset(offset);
    }
    remember(next);
  }

  /** Offsets of another type may hold a position for each query, which makes a merge safe. */
  private void requireNoQueryBehind(Object offset) {
    var number = queryPositions.size() > 1 ? numberOf(offset) : OptionalLong.empty();
    if (number.isPresent()
        && queryPositions.values().stream().anyMatch(position -> position < number.getAsLong())) {
      throw new Violation(
          "The source combines several queries, but has only one offset for them. One query has"
              + " delivered offset "
              + number.getAsLong()
              + " while another may still have earlier events, which a restart would lose. "
              + SEVERAL_QUERIES,
          false);
    }
  }

  private void verifySameOffset(ReceivedEnvelope<?> next) {
    // A query of this store marks the parts of an event that it delivers again after a restart.
    if (!next.isPlaceToResume() || hasCurrentStates || guarantee == Guarantee.AT_MOST_ONCE) {
      return;
    }
    var offset = next.offset();
    if (previous == null || previous.envelope().equals(next.envelope())) {
      verifyRepetition(offset);
      return;
    }
    barred = offset::equals;
    throw new Violation(
        "Two envelopes of the source have the offset "
            + textOf(offset)
            + ", so a restart after the first would lose the second. Split a record in the handler"
            + " or in an event adapter, and not in the source.",
        offset.equals(committing));
  }

  private void verifyEarlierOffset(Object offset) {
    var isRepetition =
        offset.equals(start)
            || isBefore(offset, start)
            || offset.equals(firstOffset)
            || latestOffsets.contains(offset);
    if (!isRepetition) {
      throw overtaken(offset);
    }
    verifyRepetition(offset);
  }

  private void verifyRepetition(Object offset) {
    if (guarantee != Guarantee.AT_LEAST_ONCE) {
      throw new Violation(
          "The source delivers offset "
              + textOf(offset)
              + " again, so its envelope would take effect twice. Give each envelope an offset of"
              + " its own, and let the source begin after the offset that it gets. Remove a"
              + " RestartSource, because the projection restarts its source by itself.",
          false);
    }
  }

  /** For an envelope that arrives for the first time, after one with a later offset. */
  synchronized Violation overtaken(Object offset) {
    return outOfOrder(
        offset,
        "The source delivers offset "
            + textOf(offset)
            + " after a later one, so a restart between the two would lose its envelope. Keep the"
            + " order of the source: use mapAsync in place of mapAsyncUnordered, and merge no"
            + " queries. "
            + SEVERAL_QUERIES);
  }

  /**
   * Bars all offsets, because further envelopes may have been overtaken and still be on the way.
   */
  private Violation outOfOrder(Object offset, String problem) {
    barred = any -> true;
    return new Violation(problem, committing != null && !isBefore(committing, offset));
  }

  private void remember(ReceivedEnvelope<?> next) {
    previous = next;
    if (firstOffset == null) {
      firstOffset = next.offset();
    }
    if (latestOffsets.add(next.offset()) && latestOffsets.size() > REMEMBERED_OFFSETS) {
      latestOffsets.remove(latestOffsets.iterator().next());
    }
  }

  /**
   * Checks an element that leaves the flow of {@code atLeastOnceFlow}. Its offset will count for
   * all earlier envelopes.
   *
   * @throws Violation if the flow has reordered or duplicated elements
   */
  synchronized void verifyOutOfFlow(ReceivedEnvelope<?> next) {
    if (next.ordinal() <= lastOutOfFlow) {
      throw outOfOrder(
          next.offset(),
          "The flow of the handler emits offset "
              + textOf(next.offset())
              + " twice, or after a later one, so a restart could leave its envelope unfinished. A"
              + " flow may drop elements, but must not reorder or duplicate them.");
    }
    lastOutOfFlow = next.ordinal();
  }

  // From the commits

  /** Whether a commit may store this offset. If so, the offset counts as possibly stored. */
  synchronized boolean tryCommit(Object offset) {
    if (!offset.equals(committing) && barred.test(offset)) {
      return false;
    }
    committing = offset;
    return true;
  }

  /** False for offsets whose order is unknown. */
  private static boolean isBefore(@Nullable Object one, @Nullable Object other) {
    if (one == null || other == null || one.getClass() != other.getClass()) {
      return false;
    } else if (one instanceof TimestampOffset time) {
      return time.timestamp().isBefore(((TimestampOffset) other).timestamp());
    } else if (one instanceof TimeBasedUUID uuid) {
      return uuid.value().timestamp() < ((TimeBasedUUID) other).value().timestamp();
    } else if (one instanceof Integer number) {
      return number < (Integer) other;
    }
    return numberOf(one).isPresent() && numberOf(one).getAsLong() < numberOf(other).getAsLong();
  }

  /** An application may store the number of a {@code Sequence} in its place. */
  private static OptionalLong numberOf(Object offset) {
    if (offset instanceof Sequence sequence) {
      return OptionalLong.of(sequence.value());
    }
    return offset instanceof Long number ? OptionalLong.of(number) : OptionalLong.empty();
  }

  private static String textOf(Object offset) {
    return OffsetInspector.textOf(offset, /* showsData= */ true);
  }
}
