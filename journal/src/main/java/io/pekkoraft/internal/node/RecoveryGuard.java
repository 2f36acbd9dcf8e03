package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses a loss-of-quorum recovery while actors may have events in memory that the recovery loses.
 * Such an actor would keep answering from a state that no longer exists. A node that has started
 * after a group lost its quorum has no such actor, because no actor could recover. Thread-safe.
 */
@NullMarked
public final class RecoveryGuard {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Placement placement;
  private final TypedService<Empty, UsedGroups> service;

  record UsedGroups(List<String> names) {}

  RecoveryGuard(Placement placement, Supplier<List<String>> usedGroups) {
    this.placement = placement;
    this.service =
        new TypedService<>(
            placement.node(),
            "raft-used-groups/1",
            Empty.class,
            UsedGroups.class,
            _ -> CompletableFuture.completedStage(new UsedGroups(usedGroups.get())));
  }

  /**
   * Returns a stage that fails with an {@link IllegalArgumentException} if a running node has used
   * an event group of the plan, or does not answer.
   */
  public CompletionStage<?> check(RecoveryPlan plan) {
    var groups = plan.eventGroups();
    var nodes = new ConcurrentSkipListSet<String>();
    var calls = new ArrayList<CompletionStage<Void>>();
    placement
        .roster()
        .forEach((name, node) -> {
          if (mayAsk(node)) {
            calls.add(
                service
                    .call(Optional.of(node.address()), new Empty(), TIMEOUT)
                    .thenApply(used -> Collections.disjoint(used.names(), groups))
                    .exceptionally(_ -> false)
                    .thenAccept(isUnaffected -> {
                      if (!isUnaffected) {
                        nodes.add(name);
                      }
                    }));
          }
        });
    return CompletionStages.all(calls)
        .thenRun(() -> {
          if (!nodes.isEmpty()) {
            throw new IllegalArgumentException(
                "Actors on the nodes "
                    + nodes
                    + " may have events in memory that the recovery loses. Nothing was changed."
                    + " Restart these nodes, and run `pekko-raft recover` again.");
          }
        });
  }

  /** Until the upgrade is finalized, another node may run a release without the service. */
  private boolean mayAsk(NodeRoster.Entry node) {
    return node.info().downSince().isEmpty()
        && (placement.formatVersion() >= FormatVersions.OF_0_5_0
            || placement.node().filter(it -> it.address().equals(node.address())).isPresent());
  }
}
