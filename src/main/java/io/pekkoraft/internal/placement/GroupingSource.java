package io.pekkoraft.internal.placement;

import io.pekkoraft.internal.placement.plan.Grouping;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Tells a node which event groups there are. By default, they never change. Thread-safe. */
@FunctionalInterface
public interface GroupingSource {

  /**
   * That of this node's placement table, which may be outdated. Until the groups are placed, it is
   * a guess, and no request must be sent by it. Cheap, and the same object until it changes.
   */
  Grouping grouping();

  /**
   * Calls the listener now, and after each change of {@link #grouping}, one call at a time. It must
   * not block.
   */
  default void onGrouping(Consumer<Grouping> listener) {
    listener.accept(grouping());
  }

  /** Whether this node takes itself for the leader of the placement group. */
  default boolean leadsPlacement() {
    return false;
  }

  /**
   * Changes the stored table, and completes when this node uses the result.
   *
   * @param change may be called several times
   */
  default CompletionStage<Grouping> changeGrouping(UnaryOperator<Grouping> change) {
    return CompletableFuture.failedStage(
        new IllegalStateException(
            "The number of groups can change only in a Pekko Cluster. One JVM has one disk, and"
                + " gains nothing from more groups."));
  }
}
