package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the code that gives
 * queries one order of events across all Raft groups of the event store. That order relies on each
 * group's watermark, which is an offset up to which the group will commit no further write.
 */
final class OrderMutants {
  private static final String PROMISE = "own: no write commits below a watermark";
  private static final String CAUSE = "own: an effect follows its cause";
  private static final String WATERMARK = "Watermark";
  private static final String SKIPS_NOTHING = "own: a reader skips nothing";
  private static final String CURSOR = "FeedCursor";
  private static final String PAGES = "SubscribedPages";
  private static final String MATCHER = "SubscriptionMatcher";

  private OrderMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a watermark passes an uncommitted write",
            PROMISE,
            JournalScenario.SKEWED_CLOCKS,
            edit(WATERMARK, "uncommitted.getFirst()", "clock.now()")),
        mutant(
            "a deposed writer promises a watermark above its ceiling",
            PROMISE,
            JournalScenario.WATERMARK,
            edit(WATERMARK, "Math.min(kept, Math.max(lastCommitted, ceiling))", "kept")),
        mutant(
            "the next writer begins below the ceiling of the watermarks",
            PROMISE,
            JournalScenario.WATERMARK,
            edit(
                WATERMARK,
                "clock.observe(Math.max(lastCommitted, ceiling));",
                "clock.observe(lastCommitted);")),
        mutant(
            "a watermark does not advance the clock",
            PROMISE,
            JournalScenario.WATERMARK,
            edit(WATERMARK, "clock.observe(promised);", "")),
        mutant(
            "the next writer does not wait for the ceiling of the watermarks",
            CAUSE,
            JournalScenario.WATERMARK,
            edit(WATERMARK, "clock.microsUntil(handover.ceiling())", "0")),
        mutant(
            "a current reader skips to the watermark before it knows its end",
            "own: a reader skips nothing",
            JournalScenario.READERS,
            edit("FeedCursor", "readTo < changedTo", "isBehind()")),
        mutant(
            "a reader takes a page although it has dropped the entries before it",
            "own: a reader skips nothing",
            JournalScenario.READERS,
            edit("FeedCursor", "readTo < request.after()", "false")),
        mutant(
            "the page in the reply to a watch reaches beyond the committed writes",
            SKIPS_NOTHING,
            JournalScenario.SUBSCRIPTIONS,
            edit(PAGES, "upTo(progress.lastOffset())", "upTo(Long.MAX_VALUE)")),
        mutant(
            "the page in the reply to a watch hides a gap",
            "own: a projection learns of each gap",
            JournalScenario.LIVE_QUERIES,
            edit(PAGES, ".filter(page -> !page.hasGap())", "")),
        mutant(
            "the page in the reply to a watch ignores a deletion",
            "own: only a projection sees a deleted event",
            JournalScenario.LIVE_QUERIES,
            edit(CURSOR, "after, maxBytes, reader.isForProjection()", "after, maxBytes, true")),
        mutant(
            "a watch that times out overlooks the latest commit",
            SKIPS_NOTHING,
            JournalScenario.SUBSCRIPTIONS,
            edit(MATCHER, "examineNewWrites(); // A write", "// A write")),
        mutant(
            "a writer reports a feed as unchanged although it has forgotten writes",
            SKIPS_NOTHING,
            JournalScenario.SUBSCRIPTIONS,
            edit(MATCHER, "hasMissedWrite ? List.of() : updates", "updates")),
        mutant(
            "a reader takes the page of a watch although it lacks the entries before it",
            SKIPS_NOTHING,
            JournalScenario.LIVE_QUERIES,
            edit(CURSOR, "skipsNothing = after <= readTo", "skipsNothing = true")),
        mutant(
            "a reader takes the page of a watch although it has fetched these entries",
            "own: a reader repeats nothing",
            JournalScenario.CONCURRENT_FETCH,
            edit(CURSOR, "first > readTo && !isFetching", "true")),
        mutant(
            "a reader takes the page of a watch although it knows of later writes",
            "own: only a projection sees a deleted event",
            JournalScenario.LIVE_QUERIES,
            edit(CURSOR, "isRecent = page.end() >= changedTo", "isRecent = true")),
        mutant(
            "a reader takes the page of a watch from another history",
            SKIPS_NOTHING,
            JournalScenario.LIVE_QUERIES,
            edit(CURSOR, "isSameHistory = lastDelivered <= after", "isSameHistory = true")),
        mutant(
            "a new query waits for a watch that does not name it",
            "own: a live query gets an event at once",
            JournalScenario.LIVE_QUERIES,
            edit("GroupWatch", "subscribing.isSelective() && !isSuperseded", "false")),
        mutant(
            "messages do not carry the logical clock",
            CAUSE,
            JournalScenario.SKEWED_CLOCKS,
            edit("ClockedCalls", "node.clock().latest()", "0")));
  }
}
