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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the keys that a part of a regrouping adds with the other replicas. Unlike a backup, a
 * regrouping waits until a majority confirms them. Batches need no comparison, because their digest
 * proves them; so the last parts, for which requests wait, pass at once. Thread-safe.
 */
final class RegroupingCheck implements ExportGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RegroupingCheck.class);

  /** A replica holds a span in memory. Most parts fit into one. */
  private static final int MAX_SPAN_BYTES = 2 << 20;

  private final Spans spans;
  private final Executor blocking;

  /** Of the groups whose last part has not passed. */
  private final Map<String, Verdict> warnings = new ConcurrentHashMap<>();

  /** See {@link ReplicaComparison#compareSpan}. */
  interface Spans {
    Span compare(int group, PeerId own, Bytes from, int maxBytes);
  }

  RegroupingCheck(Spans spans, Executor blocking) {
    this.spans = spans;
    this.blocking = blocking;
  }

  @Override
  public CompletionStage<Exported> pass(
      String group, PeerId peer, CopyPosition from, Exported part) {
    var steps = part.steps();
    var end = steps.isEmpty() ? from.nextKey() : steps.get(steps.size() - 1).to().nextKey();
    if (end.equals(from.nextKey())) {
      return CompletableFuture.completedStage(part);
    }
    var size = steps.stream().mapToInt(step -> step.changes().size()).sum();
    var spanBytes = Math.max(1, Math.min(size, MAX_SPAN_BYTES));
    var number = GroupLayout.numberIn(group, Placement.GROUP_PREFIX).orElseThrow();
    return CompletableFuture.supplyAsync(
        () -> {
          var next = Optional.of(from.nextKey());
          while (next.isPresent()
              && Arrays.compareUnsigned(next.get().toArray(), end.toArray()) < 0) {
            var span = spans.compare(number, peer, next.get(), spanBytes);
            requireSound(group, span.verdict());
            next = span.nextKey();
          }
          return part;
        },
        blocking);
  }

  private void requireSound(String group, Verdict verdict) {
    if (verdict == Verdict.SOUND) {
      warnings.remove(group);
      return;
    }
    var problem =
        "The regrouping does not copy "
            + group
            + " from this node, because "
            + (verdict == Verdict.UNKNOWN
                ? "too few replicas confirm its data. Start all nodes."
                : "other replicas have other data. Start all nodes. If they run and this lasts, see"
                    + " \"Data is missing\" in docs/operations/disks.md.");
    if (warnings.put(group, verdict) != verdict) {
      LOG.warn("{}", problem);
    }
    throw new IllegalStateException(problem);
  }
}
