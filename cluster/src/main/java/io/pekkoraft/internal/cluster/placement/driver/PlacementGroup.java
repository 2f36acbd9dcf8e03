package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.Read;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.Replace;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.State;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * A client of the placement group, which is the Raft group that stores the {@link PlacementTable}.
 * The table records which nodes hold the replicas of each group. The client reads and changes the
 * table, and can be used on any node. Changes use optimistic concurrency control, based on the
 * table's version.
 */
public final class PlacementGroup {
  private static final int MAX_ATTEMPTS = 20;

  private final RaftGroup group;

  public PlacementGroup(GroupClients groups) {
    this(groups.of(PlacementTable.GROUP));
  }

  public PlacementGroup(RaftGroup group) {
    this.group = group;
  }

  /**
   * Reads the current table from the placement group. The result is empty until the first table has
   * been stored.
   */
  public CompletionStage<Optional<PlacementTable>> read() {
    return group.read(new Read()).thenApply(State::table);
  }

  /**
   * Returns the exception for an operation that needs the placement table before the first table
   * has been stored.
   */
  public static IllegalStateException noTable() {
    return new IllegalStateException(
        "No placement is known yet. The placement is created when Pekko Raft has started on"
            + " enough nodes (pekko-raft.placement.replicas).");
  }

  /**
   * Stores the given table if it has the id of the stored table and its version directly follows
   * the stored version, or if no table is stored yet and the given table has version 1. Otherwise
   * nothing changes.
   *
   * @return the table that the group has afterwards. If the group still has no table, the result is
   *     {@code next}, although it was not stored
   */
  public CompletionStage<PlacementTable> store(PlacementTable next) {
    return group.propose(new Replace(next));
  }

  /**
   * Reads the table, applies a function to it, and stores the result as the next version. If
   * another change is stored in between, the function is applied again to the new table, for up to
   * {@link #MAX_ATTEMPTS} attempts.
   *
   * @param change computes the changed table, or returns the same table if there is nothing to
   *     change. If the function throws an exception, the returned future fails
   * @return the table that contains the change
   */
  public CompletionStage<PlacementTable> change(UnaryOperator<PlacementTable> change) {
    return change(change, MAX_ATTEMPTS);
  }

  private CompletionStage<PlacementTable> change(
      UnaryOperator<PlacementTable> change, int attemptsLeft) {
    return read()
        .thenCompose(storedTable -> {
          var table = storedTable.orElseThrow(PlacementGroup::noTable);
          var changedTable = change.apply(table);
          if (changedTable.equals(table)) {
            return CompletableFuture.completedStage(table);
          }
          var next = changedTable.withVersion(table.version() + 1);
          return store(next)
              .thenCompose(tableAfterStore ->
                  tableAfterStore.equals(next)
                      ? CompletableFuture.completedStage(tableAfterStore)
                      : retry(change, attemptsLeft - 1));
        });
  }

  private CompletionStage<PlacementTable> retry(
      UnaryOperator<PlacementTable> change, int attemptsLeft) {
    return attemptsLeft > 0
        ? change(change, attemptsLeft)
        : CompletableFuture.failedStage(
            new IllegalStateException(
                "Nothing was changed, because a concurrent change of the placement interfered with"
                    + " each of "
                    + MAX_ATTEMPTS
                    + " attempts. Try again later."));
  }
}
