package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.Exported;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps a regrouping from copying wrong data, for which it would then delete the right replicas.
 */
@FunctionalInterface
public interface ExportGuard {
  /** For a store without a scrub. */
  ExportGuard NONE = (group, peer, from, part) -> CompletableFuture.completedStage(part);

  /** Completes with a part that a peer has read after a position, if it may leave the node. */
  CompletionStage<Exported> pass(String group, PeerId peer, CopyPosition from, Exported part);
}
