package io.pekkoraft.internal.erasure;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.Waiter;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.schema.Regrouping;
import io.pekkoraft.internal.placement.GroupingSource;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.Grouping.Change;
import io.pekkoraft.internal.placement.plan.Grouping.Phase;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an erasure from ending while a regrouping still has a second copy of the deleted data.
 *
 * <p>For example, an event is copied to a new group on node D, the copy stalls, and the event is
 * then deleted in the old group on node A. D knows of no deletion, so it neither erases nor raises
 * an alert. Therefore A's pass waits until the deletion has reached the new group, and cancels the
 * regrouping when the deadline is near. The methods block.
 *
 * @param lastBatch reads the last committed batch of the group with a number
 */
record RegroupingWait(
    GroupingSource table, EventClient client, IntToLongFunction lastBatch, LongSupplier nanoTime) {
  private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Outlasts elections, so that even a short deadline cancels only a copy that stands still. */
  static final Duration MIN_WAIT = Duration.ofMinutes(1);

  /** The part of a regrouping between two groups. */
  private record Copy(int source, int target) {}

  /**
   * Returns when the groups that no longer serve are deleted. Replaced and cancelled groups miss
   * all later deletions.
   *
   * @param own the numbers of the groups that have a log or data on this node
   */
  void untilUnusedGroupsAreDeleted(Waiter waiter, Supplier<Collection<Integer>> own) {
    waiter.until(
        "a regrouping to delete the groups that no longer serve",
        () -> {
          var grouping = table.grouping();
          return !grouping.isIn(Phase.SWITCHED) && grouping.numbers().containsAll(own.get());
        });
  }

  /**
   * Returns when the new groups have all deletions so far, or the copy has ended.
   *
   * @param isLate whether the regrouping must yield to the deadline
   */
  void untilDeletionsAreCopied(Waiter waiter, BooleanSupplier isLate) {
    var change = table.grouping().change().filter(it -> it.phase() != Phase.SWITCHED);
    if (change.isEmpty()) {
      return;
    }
    var awaited = new TreeMap<Integer, Long>();
    change
        .get()
        .from()
        .numbers()
        .forEach(source -> awaited.put(source, lastBatch.applyAsLong(source)));
    var firstKeys = new HashMap<Copy, Bytes>();
    var began = nanoTime.getAsLong();
    waiter.until(
        "a regrouping to copy the deletions",
        () -> {
          while (isCopying(table.grouping(), change.get())
              && !awaited.isEmpty()
              && hasCopied(
                  change.get(), awaited.firstKey(), awaited.firstEntry().getValue(), firstKeys)) {
            awaited.pollFirstEntry();
          }
          if (awaited.isEmpty() || !isCopying(table.grouping(), change.get())) {
            return true;
          }
          if (nanoTime.getAsLong() - began >= MIN_WAIT.toNanos() && isLate.getAsBoolean()) {
            cancel(change.get());
          }
          return false;
        });
  }

  private static boolean isCopying(Grouping grouping, Change change) {
    return grouping
        .change()
        .filter(it -> it.to().equals(change.to()) && it.phase() != Phase.SWITCHED)
        .isPresent();
  }

  /**
   * A position holds the last copied key, which may be that of a deleted row. So it must move once
   * more after it has reached the batch.
   *
   * @param firstKeys records where each copy stood when it was first seen to have the batch
   */
  private boolean hasCopied(Change change, int source, long batch, Map<Copy, Bytes> firstKeys) {
    var hasCopied = true;
    for (var target : change.to().overlapping(change.from(), source)) {
      var copy = new Copy(source, target);
      var position = positionOf(change, copy).filter(it -> it.batch() >= batch);
      position
          .filter(Regrouping::isInProjection)
          .ifPresent(it -> firstKeys.putIfAbsent(copy, it.nextKey()));
      hasCopied &= position.filter(it -> !it.nextKey().equals(firstKeys.get(copy))).isPresent();
    }
    return hasCopied;
  }

  /** Empty if the new group does not answer. An import without steps only returns the position. */
  private Optional<CopyPosition> positionOf(Change change, Copy copy) {
    var slice = change.to().firstSliceOf(copy.target());
    return client
        .ask(change.to(), new Import(slice, copy.source(), CopyPosition.START, List.of()), TIMEOUT)
        .handle((position, failure) -> Optional.ofNullable(position))
        .toCompletableFuture()
        .join();
  }

  private void cancel(Change change) {
    LOG.warn(
        "This node cancels the regrouping, because it does not copy the deletions, and the deadline"
            + " of their erasure is near. See `pekko-raft ctl status`, and begin it again.");
    table
        .changeGrouping(it -> isCopying(it, change) ? it.cancelled(Grouping.End.ERASURE_DUE) : it)
        .toCompletableFuture()
        .join();
  }
}
