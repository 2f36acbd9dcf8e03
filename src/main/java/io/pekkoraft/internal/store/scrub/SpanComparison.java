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
 * Compares one span of keys of this node's replica with the other replicas. All replicas pin a read
 * handle. A majority then reads the span at the newest of the pinned batches, and the rest only if
 * that does not confirm this replica.
 *
 * <p>For example, three replicas pin the batches 70, 72 and 71. The first one, on this node, waits
 * for batch 72, and asks only the second for its digest. If the two are equal, the third reads
 * nothing.
 *
 * <p>A missing answer never counts as a difference, because a replica that is outvoted is replaced.
 *
 * @param handle of this node's replica, which records the batches that follow it
 * @param others the other peers of the group
 */
record SpanComparison(
    ReplicaComparison node,
    String group,
    PinnedHandle handle,
    List<PeerId> others,
    Bytes from,
    int maxBytes) {
  /** How long a span waits for a replica that it may not need. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  CompletableFuture<Span> run() {
    var pinning = node.ask(others, node.pinService(), peer -> new Pin(group, peer));
    // A replica whose store is stalled must not delay each span until the timeout.
    return replies(pinning, some -> 2 * (some.size() + 1) > replicas())
        .thenCompose(majority -> repliesWithinGrace(pinning))
        .thenCompose(this::readAtOneBatch);
  }

  private int replicas() {
    return others.size() + 1;
  }

  private CompletableFuture<Span> readAtOneBatch(Map<PeerId, Pinned> pins) {
    if (handle.lastBatch() == 0) {
      var isEmpty = pins.values().stream().allMatch(pin -> pin.lastBatch() == 0);
      return CompletableFuture.completedFuture(
          new Span(
              isEmpty ? ComparisonResult.SOUND : ComparisonResult.UNKNOWN, 0, Optional.empty()));
    }
    // A replica that awaits its copy, or is from before a recovery, has no say.
    pins.values().removeIf(pin -> pin.groupId() != handle.group().value());
    // A read handle can move forward through its recorded batches, but not back.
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
   * @param calls to the replicas that were asked first
   */
  private CompletableFuture<Span> judge(
      Digest own,
      Map<PeerId, CompletableFuture<Answer<Digest>>> calls,
      Map<PeerId, Pinned> pins,
      Function<PeerId, Read> request) {
    var rest = pins.keySet().stream().filter(peer -> !calls.containsKey(peer)).toList();
    Predicate<Collection<Answer<Digest>>> confirm =
        some -> verdict(own, some) == ComparisonResult.SOUND;
    // This node may have to read as much for each of the others.
    var cost = own.cost() * (pins.size() + 1);
    return repliesWithinGrace(calls)
        .thenCompose(
            first -> {
              var all = new TreeMap<>(calls);
              if (confirm.test(first.values())) {
                node.ask(rest, node.digestService(), peer -> Read.nothingOf(pins.get(peer)));
              } else {
                all.putAll(answers(rest, pins, request));
              }
              // A follower that lags would delay each span until the timeout.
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
   * The fewest other replicas whose votes can confirm this one. Those with the newest batches have
   * the least to wait for, and equal ones share the work.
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
        .forEach(
            (peer, call) ->
                calls.put(peer, call.thenApply(it -> new Answer<>(it, pins.get(peer).isCopy()))));
    return calls;
  }

  /** The replies that arrive within {@link #GRACE}. The other calls go on. */
  private <R> CompletableFuture<Map<PeerId, R>> repliesWithinGrace(
      Map<PeerId, CompletableFuture<R>> calls) {
    return node.clock()
        .orTimeout(replies(calls, some -> false), GRACE)
        .exceptionally(timeout -> repliesSoFar(calls));
  }

  /** Completes with the replies when they are enough, or when all calls have ended. */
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
    calls.forEach(
        (peer, call) -> {
          if (call.isDone() && !call.isCompletedExceptionally()) {
            replies.put(peer, call.join());
          }
        });
    return replies;
  }
}
