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
 * Verifies that a {@link ProjectionRun} (one execution of a projection instance) can store the
 * offset of each envelope without losing or repeating an event.
 *
 * <p>A restarted instance continues after its stored offset. Storing offset 10 is therefore safe
 * only if the source has delivered everything up to offset 10. The application's source can
 * endanger the projection's guarantee in four ways:
 *
 * <ul>
 *   <li>The source <em>merges</em> queries, and one query delivers offset 10 while the other has
 *       not reached offset 5 yet. The event store's queries report their positions to this class,
 *       so envelope 10 is rejected when it arrives.
 *   <li>The source <em>splits</em> an event into two envelopes that both have offset 10. A restart
 *       after the commit of the first envelope would lose the second, so this class rejects the
 *       second envelope. The first must then not be committed either. {@link Lookahead} therefore
 *       holds each envelope back briefly, and drops the first if the second follows immediately.
 *   <li>The source <em>reorders</em> envelopes, so that offset 5 follows offset 10. When envelope
 *       10 arrives, this case cannot be distinguished from a filter that has dropped envelope 5.
 *       When envelope 5 arrives, the run commits no new offset. If a commit that passes offset 5
 *       has already started, the {@link Violation} reports that an event is lost.
 *   <li>The source <em>repeats</em> envelopes. This is allowed for at-least-once processing.
 * </ul>
 *
 * <p>Some checks apply only to certain types of offsets. In a few cases, such as at-most-once
 * processing, an envelope may have the same offset as the previous one (see {@link
 * #verifySameOffset}). This class is thread-safe, because the queries, the stream and the commits
 * may run on different threads.
 */
final class SourceOrder {
  /**
   * The number of recent offsets that are remembered. If the source goes back to a remembered
   * offset, it is repeating envelopes rather than reordering them.
   */
  private static final int REMEMBERED_OFFSETS = 1024;

  private static final String SEVERAL_QUERIES =
      "To read several entity types, use RaftProjection.eventsBySlices with a list of them. To read"
          + " several tags, give each tag an instance of its own.";

  /** The delivery guarantee of a projection: how many times each envelope may take effect. */
  enum Guarantee {
    EXACTLY_ONCE,
    AT_LEAST_ONCE,
    AT_MOST_ONCE
  }

  /**
   * Thrown if a check finds that the source, or the flow of a handler, emits envelopes in a way
   * that could make the projection lose an event, or repeat an event although its {@link Guarantee}
   * forbids that.
   */
  static final class Violation extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    /**
     * True if a commit may already have stored an offset at or beyond that of an envelope that the
     * handler has not processed, so that a restart would not deliver the envelope again.
     */
    final boolean losesEvent;

    private Violation(String problem, boolean losesEvent) {
      super(
          problem
              + (losesEvent
                  ? " The stored offset may have passed that envelope already, so the projection is"
                      + " marked as incomplete. Correct the cause, and then rebuild the projection."
                  : ""));
      this.losesEvent = losesEvent;
    }
  }

  private final Guarantee guarantee;

  /**
   * For each tracked query in the source (see {@link #opens}), the offset that the query has
   * reached. A query is identified by its feeds, such as the events of one tag.
   */
  private final Map<List<Feed>, Long> queryPositions = new HashMap<>();

  private boolean hasQueryDelivered;

  /**
   * True once the source has opened a current (not live) query of durable states. Such a query
   * gives the same offset to the states that change after it has started but before it has reached
   * them, so equal offsets are not a violation.
   */
  private boolean hasCurrentStates;

  /** The offset after which the source was opened, or null if it was opened without an offset. */
  private @Nullable Object start;

  // The next two fields are null until the first envelope has arrived.
  private @Nullable Object firstOffset;
  private @Nullable ReceivedEnvelope<?> previous;

  /** The offsets of the most recent envelopes, oldest first. */
  private final Set<Object> latestOffsets = new LinkedHashSet<>();

  /**
   * The ordinal (the position among the run's envelopes, from 0) of the last envelope that the
   * handler's flow has emitted, or -1 if it has emitted none.
   */
  private long lastOutOfFlow = -1;

  /**
   * The offset of the run's latest commit, which may still be in flight, or null before the first
   * commit.
   */
  private @Nullable Object committing;

  /**
   * Matches the offsets that no further commit may store, except that the offset in {@link
   * #committing} may be stored again. It matches nothing until a violation has occurred.
   */
  private Predicate<Object> barred = offset -> false;

  SourceOrder(Guarantee guarantee) {
    this.guarantee = guarantee;
  }

  // Methods that the queries inside the source call

  /**
   * Records that the source has opened a query. A current (not live) query is not tracked in {@link
   * #queryPositions} if another query has already delivered an element. Such a query is assumed to
   * look up data for that element, rather than to be merged into the source.
   */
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

  // Methods that the run calls before it opens the source, or that its stream calls

  /**
   * Sets the offset after which the source starts. This method must be called before the source is
   * opened.
   */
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
    // With at-least-once processing, check only Sequence and MergeableOffset. A source with another
    // offset type, such as a timestamp, may deliberately resume before the stored offset. It then
    // repeats envelopes, but loses none.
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

  /**
   * Throws a {@link Violation} if the source merges several tracked queries (see {@link #opens})
   * and one of them has not reached the given offset. Only {@code Sequence} and {@code Long}
   * offsets are checked, because an offset of another type may hold a position for each query,
   * which makes a merge safe.
   */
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
    // Accept an equal offset without further checks in two cases:
    // 1. An event adapter has split an event, and the envelope is a part without an offset of its
    // own (see ReceivedEnvelope). Unlike a split in the source, this is safe. Such a part has the
    // event's offset minus one. A restart after that offset reads the event again, so no part is
    // lost.
    // 2. The source has a current query of durable states (see hasCurrentStates).
    if (!next.isPlaceToResume() || hasCurrentStates) {
      return;
    }
    var offset = next.offset();
    if (previous == null || previous.envelope().equals(next.envelope())) {
      verifyRepetition(offset);
      return;
    } else if (guarantee == Guarantee.AT_MOST_ONCE) {
      return; // A restart would lose the rest of a split event, which this guarantee allows.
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
              + " its own, and make the source start after the offset that is passed to the"
              + " SourceProvider. If the source uses a RestartSource, remove it, because the"
              + " projection restarts its source by itself.",
          false);
    }
  }

  /**
   * Forbids commits of any new offset, and returns the violation for an envelope that arrives for
   * the first time, but after an envelope with a later offset.
   */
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
   * Returns the violation for an envelope that is out of order. It also forbids commits of any new
   * offset, because other envelopes may have been overtaken as well and not have arrived yet.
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
   * Checks an element that the handler's flow emits in an {@code atLeastOnceFlow} projection. The
   * order matters because storing the element's offset marks all earlier envelopes as processed.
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

  // Methods that the run calls before a commit

  /**
   * Returns true if a commit may store the given offset. In that case, later checks assume that the
   * offset may have been stored.
   */
  synchronized boolean tryCommit(Object offset) {
    if (!offset.equals(committing) && barred.test(offset)) {
      return false;
    }
    committing = offset;
    return true;
  }

  /**
   * Returns true if offset {@code one} precedes offset {@code other}. Returns false if either is
   * null or their order is unknown.
   */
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

  /**
   * Returns the number of a {@code Sequence} or a {@code Long}, or empty for any other offset. A
   * {@code Long} is accepted because an application may store the number of a {@code Sequence}
   * instead of the {@code Sequence} itself.
   */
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
