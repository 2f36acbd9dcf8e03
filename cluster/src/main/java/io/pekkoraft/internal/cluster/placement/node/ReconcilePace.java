package io.pekkoraft.internal.cluster.placement.node;

/**
 * Decides on which ticks the {@link PlacementActor} reconciles, to reduce the CPU usage of an idle
 * node. To reconcile is to compare the replicas that this node should run with its actual state,
 * and to correct any difference. In a healthy cluster, each tick would compute the same results
 * from the same inputs, four times a second. Once the inputs have not changed for 40 ticks, the
 * actor therefore normally reconciles only on every eighth tick, until the inputs change again.
 * Only {@link #isSteady} is thread-safe.
 *
 * @param <I> the type of the inputs, which are compared with {@code equals}
 */
final class ReconcilePace<I> {
  /**
   * The number of ticks without a change after which the actor starts to skip ticks, which amounts
   * to 10 seconds. After a change of the inputs, the actor may have to wait for some time before it
   * acts. A wait of less than 10 seconds ends before any tick is skipped, so the actor acts on
   * time.
   */
  private static final int TICKS_UNTIL_STEADY = 40;

  private static final int STEADY_TICKS_PER_RECONCILIATION = 8;

  private I lastInputs;
  private long unchangedTicks;
  private volatile boolean isSteady;

  /**
   * Records a tick, and returns true if the actor should reconcile on this tick.
   *
   * @param isWaiting true if the actor is waiting for something that the inputs may not reflect. No
   *     tick is skipped in that case
   */
  boolean isDue(I inputs, boolean isWaiting) {
    unchangedTicks = isWaiting || !inputs.equals(lastInputs) ? 0 : unchangedTicks + 1;
    lastInputs = inputs;
    isSteady = unchangedTicks >= TICKS_UNTIL_STEADY;
    return !isSteady() || unchangedTicks % STEADY_TICKS_PER_RECONCILIATION == 0;
  }

  boolean isSteady() {
    return isSteady;
  }
}
