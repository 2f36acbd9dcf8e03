package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Reports and raises the active format version, which is the version of the formats in which the
 * nodes store and send data. Thread-safe.
 *
 * <p>All nodes write the active version, even if their release of the library supports a newer one.
 * An operator can therefore roll back to a release that supports the active version, until {@link
 * #finalizeUpgrade} has activated the newer format. The active version is stored in the {@link
 * PlacementTable}, but a release that can no longer write the stored version immediately uses the
 * oldest version that it can write.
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

  /**
   * Returns the active format version and the versions that the nodes support. The method reads the
   * table from the placement group (the Raft group that stores the table), and so needs a quorum of
   * that group. It does not use this node's copy of the table, because an outdated copy could
   * suggest that a rollback is still possible after the upgrade has been finalized.
   */
  public CompletionStage<UpgradeStatus> status() {
    return group
        .read()
        .thenApply(table -> statusOf.apply(table.orElseThrow(PlacementGroup::noTable)));
  }

  /**
   * Makes the {@link UpgradeStatus#target} the active format version, and returns the new status.
   * If there is an {@link UpgradeStatus#obstacle}, nothing is changed, and the result fails with an
   * {@link IllegalArgumentException} that describes the obstacle. It is safe to repeat the call.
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
