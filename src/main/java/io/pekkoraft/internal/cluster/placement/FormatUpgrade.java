package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Shows and raises the active format version. All nodes write that version, whichever release they
 * run, so a release can be rolled back until its upgrade is finalized. Thread-safe.
 */
public final class FormatUpgrade {
  private final PlacementGroup group;
  private final Function<PlacementTable, UpgradeStatus> statusOf;
  private final Function<PlacementTable, CompletionStage<?>> applyLocally;

  FormatUpgrade(
      PlacementGroup group,
      Function<PlacementTable, UpgradeStatus> statusOf,
      Function<PlacementTable, CompletionStage<?>> applyLocally) {
    this.group = group;
    this.statusOf = statusOf;
    this.applyLocally = applyLocally;
  }

  /** Needs a quorum of the placement group, so that it never promises a rollback too late. */
  public CompletionStage<UpgradeStatus> status() {
    return group
        .read()
        .thenApply(table -> statusOf.apply(table.orElseThrow(PlacementGroup::noTable)));
  }

  /**
   * Activates the {@link UpgradeStatus#target}, or fails with an {@link IllegalArgumentException}
   * that names the {@link UpgradeStatus#obstacle}. It may be repeated.
   */
  public CompletionStage<UpgradeStatus> finalizeUpgrade() {
    return group
        .change(this::finalized)
        .thenCompose(table -> applyLocally.apply(table).thenApply(done -> statusOf.apply(table)));
  }

  private PlacementTable finalized(PlacementTable table) {
    var status = statusOf.apply(table);
    if (status.obstacle().isPresent()) {
      throw new IllegalArgumentException("Nothing was changed. " + status.obstacle().get());
    }
    return table.withFormatVersion(status.target());
  }
}
