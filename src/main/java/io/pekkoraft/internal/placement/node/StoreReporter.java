package io.pekkoraft.internal.placement.node;

import io.pekkoraft.internal.placement.plan.GroupCountRule;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.placement.plan.StoreReport;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Keeps the {@link StoreReport} of this node. Not thread-safe. */
final class StoreReporter {
  private static final long MEASURE_INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

  private final LocalStore store;
  private final GroupCountRule rule;
  private final Executor blocking;
  private final Set<String> failedGroups = new HashSet<>();

  /** Runs beside the placement, which must not wait for a stalled store. */
  private CompletableFuture<?> measurement = CompletableFuture.completedFuture(null);

  private OptionalLong measuredAtNanos = OptionalLong.empty();
  private volatile Optional<Long> storeBytes = Optional.empty();

  StoreReporter(LocalStore store, GroupCountRule rule, Executor blocking) {
    this.store = store;
    this.rule = rule;
    this.blocking = blocking;
  }

  StoreReport report() {
    return new StoreReport(
        rule,
        storeBytes,
        store.spareBytes().getAsLong(),
        !failedGroups.isEmpty(),
        store.hasArchiveProblem().getAsBoolean());
  }

  void peerFailed(String group) {
    failedGroups.add(group);
  }

  void leaderFound(String group) {
    failedGroups.remove(group);
  }

  /** Measures the replicas that serve, if that is due. After a failure, the last size stays. */
  void update(PlacementTable table, int dataDir, long nowNanos) {
    var layout = table.grouping().layout();
    var own =
        layout.numbers().stream()
            .map(PlacementTable::groupName)
            .filter(group -> table.groups().get(group).contains(dataDir))
            .toList();
    failedGroups.retainAll(own);
    if (own.isEmpty()) {
      storeBytes = Optional.empty();
    } else if (measurement.isDone()
        && measuredAtNanos.stream().allMatch(last -> nowNanos - last >= MEASURE_INTERVAL_NANOS)) {
      measuredAtNanos = OptionalLong.of(nowNanos);
      var peer = PlacementTable.peerOn(dataDir);
      measurement =
          CompletableFuture.runAsync(
              () -> {
                var bytes =
                    own.stream()
                        .mapToLong(group -> store.replicaBytes().applyAsLong(group, peer))
                        .sum();
                storeBytes = Optional.of(bytes * layout.count() / own.size());
              },
              blocking);
    }
  }
}
