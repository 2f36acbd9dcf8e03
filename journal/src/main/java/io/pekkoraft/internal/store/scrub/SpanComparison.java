package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.PinnedHandle;
import io.pekkoraft.internal.store.replica.PinnedHandle.Digest;
import io.pekkoraft.internal.store.scrub.ComparisonResult.Answer;
import io.pekkoraft.internal.store.scrub.ReplicaComparison.Pin;
import io.pekkoraft.internal.store.scrub.ReplicaComparison.Pinned;
import io.pekkoraft.internal.store.scrub.ReplicaComparison.Read;
import io.pekkoraft.internal.store.scrub.ReplicaComparison.Span;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Compares one <em>span</em> (a range of keys of limited size) of this node's replica with the
 * other replicas of its group, for the {@link Scrub}.
 *
 * <p>Writes continue during the comparison, so the replicas must agree on a batch of writes as of
 * which they compare their data. First, each replica <em>pins</em> a read handle, which is a
 * snapshot of its database that also records the batches stored afterward. The last batch in the
 * snapshot is the replica's <em>pinned batch</em>. Then a majority of the replicas computes a
 * digest of the span as of the newest pinned batch. The remaining replicas are asked only if these
 * digests do not confirm this node's replica in time.
 *
 * <p>For example, three replicas pin the batches 70, 72 and 71. The first replica, which is on this
 * node, waits for batch 72 and asks only the second replica for its digest. If the two digests are
 * equal, the third replica reads nothing.
 *
 * <p>A missing answer never counts as a difference. A replica whose data differs from the majority
 * is taken out of service and copied again from another node, and that must not happen merely
 * because other replicas are slow or down.
 *
 * @param handle the pinned read handle of this node's replica
 * @param others the other peers of the group
 * @param from the first key of the span
 * @param maxBytes the approximate size of the span
 */
record SpanComparison(
    ReplicaComparison node,
    String group,
    PinnedHandle handle,
    List<PeerId> others,
    Bytes from,
    int maxBytes) {
  /**
   * How long the comparison waits for the reply of a replica when it may be able to proceed without
   * that replica.
   */
  private static final Duration GRACE = Duration.ofSeconds(1);

  CompletableFuture<Span> run() {
    var pinning = node.ask(others, node.pinService(), peer -> new Pin(group, peer));
    // Wait until a majority has pinned a handle, and then only briefly for the other replicas, so
    // that a replica with a stalled store does not delay every span until the request times out.
    return replies(pinning, some -> 2 * (some.size() + 1) > replicas())
        .thenCompose(majority -> repliesWithinGrace(pinning))
        .thenCompose(this::readAtOneBatch);
  }

  private int replicas() {
    return others.size() + 1;
  }

  private CompletableFuture<Span> readAtOneBatch(Map<PeerId, Pinned> pins) {
    if (handle.lastBatch() == 0) {
      return CompletableFuture.completedFuture(
          new Span(
              verdictIfEmpty(handle.isCopy(), pins.values(), replicas()), 0, Optional.empty()));
    }
    // Ignore replicas with a different group id, which identifies one history of the group. Such a
    // replica may still be waiting to receive the group's data, or may have data from before the
    // group was recovered from a lost quorum.
    pins.values().removeIf(pin -> pin.groupId() != handle.group().value());
    // Compare at the newest pinned batch, because a read handle can move forward through the
    // batches that it has recorded, but not backward.
    var batch =
        pins.values().stream().mapToLong(Pinned::lastBatch).reduce(handle.lastBatch(), Math::max);
    Function<PeerId, Read> request =
        peer -> new Read(pins.get(peer).handle(), batch, from, maxBytes);
    var calls = answers(askedFirst(pins, replicas(), handle.isCopy()), pins, request);
    return node.digest(handle, batch, from, maxBytes)
        .thenCompose(own -> judge(own, calls, pins, request))
        .exceptionally(lagging -> new Span(ComparisonResult.UNKNOWN, maxBytes, Optional.empty()));
  }

  /**
   * Determines the result for the span. If the replicas that were asked first do not confirm this
   * node's digest within {@link #GRACE}, the remaining replicas are asked too. Otherwise, the
   * remaining replicas are only told to close their read handles.
   *
   * @param calls the pending answers of the replicas that were asked first
   */
  private CompletableFuture<Span> judge(
      Digest own,
      Map<PeerId, CompletableFuture<Answer<Digest>>> calls,
      Map<PeerId, Pinned> pins,
      Function<PeerId, Read> request) {
    var rest = pins.keySet().stream().filter(peer -> !calls.containsKey(peer)).toList();
    Predicate<Collection<Answer<Digest>>> confirm =
        some -> verdict(own, some) == ComparisonResult.SOUND;
    // The cost is the number of bytes that count toward the scrub's limit on this node's read rate.
    // The other replicas run their own comparisons, and may ask this node to read the same span for
    // them. To allow for those reads, count the span once for each replica that takes part.
    var cost = own.cost() * (pins.size() + 1);
    return repliesWithinGrace(calls)
        .thenCompose(first -> {
          var all = new TreeMap<>(calls);
          if (confirm.test(first.values())) {
            node.ask(rest, node.digestService(), peer -> Read.nothingOf(pins.get(peer)));
          } else {
            all.putAll(answers(rest, pins, request));
          }
          // Stop waiting as soon as this replica is confirmed, because a lagging follower would
          // otherwise delay every span until the request times out.
          return replies(all, confirm);
        })
        .thenApply(all -> new Span(verdict(own, all.values()), cost, own.nextKey()));
  }

  private ComparisonResult verdict(Digest own, Collection<Answer<Digest>> ofOthers) {
    var answers = new ArrayList<>(ofOthers);
    answers.add(new Answer<>(own, handle.isCopy()));
    return ComparisonResult.of(own, answers, replicas());
  }

  /**
   * Returns the result for a replica that has not stored any batch yet, and therefore has no digest
   * to compare. If another replica has data, this replica may only be lagging, so the result is
   * unknown. Otherwise, the empty replicas vote as replicas with equal digests do.
   */
  static ComparisonResult verdictIfEmpty(
      boolean isOwnCopy, Collection<Pinned> others, int replicas) {
    if (others.stream().anyMatch(pin -> pin.lastBatch() != 0)) {
      return ComparisonResult.UNKNOWN;
    }
    var answers = new ArrayList<>(List.of(new Answer<>(0L, isOwnCopy)));
    others.forEach(pin -> answers.add(new Answer<>(0L, pin.isCopy())));
    return ComparisonResult.of(0L, answers, replicas);
  }

  /**
   * Selects the smallest set of other replicas whose digests, if they match, form a majority for
   * this node's data. If too few replicas are available, the result is too small for a majority. A
   * replica that was copied from another node would repeat any corruption of its source, so it does
   * not count toward a majority until a comparison has confirmed its data. Such copies are not
   * selected. Replicas with the newest batches are preferred, because they have the least to wait
   * for, and ties are broken at random to spread the work.
   *
   * @param isOwnCopy true if this node's replica is such a copy, so that one more replica is needed
   */
  static List<PeerId> askedFirst(Map<PeerId, Pinned> pins, int replicas, boolean isOwnCopy) {
    var others = new ArrayList<>(pins.keySet());
    Collections.shuffle(others, ThreadLocalRandom.current());
    return others.stream()
        .filter(peer -> !pins.get(peer).isCopy())
        .sorted(Comparator.comparingLong(peer -> -pins.get(peer).lastBatch()))
        .limit(replicas / 2 + (isOwnCopy ? 1 : 0))
        .toList();
  }

  private Map<PeerId, CompletableFuture<Answer<Digest>>> answers(
      List<PeerId> peers, Map<PeerId, Pinned> pins, Function<PeerId, Read> request) {
    var calls = new TreeMap<PeerId, CompletableFuture<Answer<Digest>>>();
    node.ask(peers, node.digestService(), request)
        .forEach((peer, call) ->
            calls.put(peer, call.thenApply(it -> new Answer<>(it, pins.get(peer).isCopy()))));
    return calls;
  }

  /**
   * Returns the successful replies that arrive within {@link #GRACE}. Calls that are still pending
   * after that time are not canceled.
   */
  private <R> CompletableFuture<Map<PeerId, R>> repliesWithinGrace(
      Map<PeerId, CompletableFuture<R>> calls) {
    return node.clock()
        .orTimeout(replies(calls, some -> false), GRACE)
        .exceptionally(timeout -> repliesSoFar(calls));
  }

  /**
   * Returns a future that completes with the successful replies received so far, as soon as they
   * satisfy {@code areEnough} or all calls have completed or failed.
   */
  static <R> CompletableFuture<Map<PeerId, R>> replies(
      Map<PeerId, CompletableFuture<R>> calls, Predicate<Collection<R>> areEnough) {
    var result = new CompletableFuture<Map<PeerId, R>>();
    Runnable check =
        () -> {
          var haveEnded = calls.values().stream().allMatch(CompletableFuture::isDone);
          var replies = repliesSoFar(calls);
          if (haveEnded || areEnough.test(replies.values())) {
            result.complete(replies);
          }
        };
    check.run();
    calls.values().forEach(call -> call.whenComplete((reply, failure) -> check.run()));
    return result;
  }

  private static <R> Map<PeerId, R> repliesSoFar(Map<PeerId, CompletableFuture<R>> calls) {
    var replies = new TreeMap<PeerId, R>();
    calls.forEach((peer, call) -> {
      if (call.isDone() && !call.isCompletedExceptionally()) {
        replies.put(peer, call.join());
      }
    });
    return replies;
  }
}
