package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.Exported;
import io.pekkoraft.internal.eventstore.replica.ExportGuard;
import io.pekkoraft.internal.eventstore.scrub.ReplicaComparison.Span;
import io.pekkoraft.internal.placement.Placement;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the keys that a part of a regrouping adds with the other replicas. Unlike a backup, a
 * regrouping waits until a majority confirms them. Batches need no comparison, because their digest
 * proves them; so the last parts, for which requests wait, pass at once. Thread-safe.
 */
final class RegroupingCheck implements ExportGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RegroupingCheck.class);

  /** A replica must read a span within a timeout. Most parts fit into one. */
  private static final int MAX_SPAN_BYTES = 4 << 20;

  private final Spans spans;
  private final IntPredicate areAllNodesUp;
  private final Executor blocking;

  /** Of the groups whose last part has not passed. */
  private final Map<String, String> warnings = new ConcurrentHashMap<>();

  /** See {@link ReplicaComparison#compareSpan}. */
  interface Spans {
    Span compare(int group, PeerId own, Bytes from, int maxBytes);
  }

  /**
   * @param areAllNodesUp gets the number of a group
   */
  RegroupingCheck(Spans spans, IntPredicate areAllNodesUp, Executor blocking) {
    this.spans = spans;
    this.areAllNodesUp = areAllNodesUp;
    this.blocking = blocking;
  }

  @Override
  public CompletionStage<Exported> pass(
      String group, PeerId peer, CopyPosition from, Exported part) {
    var end = part.end(from).nextKey();
    if (end.equals(from.nextKey())) {
      return CompletableFuture.completedStage(part);
    }
    var spanBytes = Math.max(1, Math.min(part.size(), MAX_SPAN_BYTES));
    var number = GroupLayout.numberIn(group, Placement.GROUP_PREFIX).orElseThrow();
    return CompletableFuture.supplyAsync(
        () -> {
          var next = Optional.of(from.nextKey());
          while (next.isPresent()
              && Arrays.compareUnsigned(next.get().toArray(), end.toArray()) < 0) {
            var span = spans.compare(number, peer, next.get(), spanBytes);
            requireSound(group, number, span.verdict());
            next = span.nextKey();
          }
          return part;
        },
        blocking);
  }

  private void requireSound(String group, int number, Verdict verdict) {
    if (verdict == Verdict.SOUND) {
      warnings.remove(group);
      return;
    }
    var problem =
        "The regrouping does not copy "
            + group
            + " from this node, because "
            + reason(verdict, areAllNodesUp.test(number));
    if (!problem.equals(warnings.put(group, problem))) {
      LOG.warn("{}", problem);
    }
    throw new IllegalStateException(problem);
  }

  private static String reason(Verdict verdict, boolean areAllUp) {
    var start = "Start the nodes that are down.";
    if (verdict == Verdict.UNKNOWN) {
      return "too few replicas have confirmed its data yet. "
          + (areAllUp
              ? "All their nodes are up, so a replica is being moved or is catching up. The"
                  + " regrouping continues after that."
              : start);
    }
    return "other replicas have other data. "
        + (areAllUp
            ? "If this lasts, see \"Data is missing\" in docs/operations/disks.md."
            : start);
  }
}
