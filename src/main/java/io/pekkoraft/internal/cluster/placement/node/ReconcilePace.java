package io.pekkoraft.internal.cluster.placement.node;

/**
 * Decides which ticks of the {@link PlacementActor} do their work. In a healthy cluster, each tick
 * would compute the same results from the same inputs, four times a second. So when the inputs have
 * not changed for 40 ticks, only every fourth tick works, until they change again. Not thread-safe.
 *
 * @param <I> the inputs, which are compared with {@code equals}
 */
final class ReconcilePace<I> {
  /** Longer than the waits that follow a change, such as that before a node counts as departed. */
  private static final int TICKS_UNTIL_STEADY = 40;

  private static final int STEADY_TICKS_PER_RECONCILIATION = 4;

  private I lastInputs;
  private long unchangedTicks;

  /**
   * Records a tick, and returns whether it has to do its work.
   *
   * @param isWaiting whether the actor waits for something that the inputs may not show
   */
  boolean isDue(I inputs, boolean isWaiting) {
    unchangedTicks = isWaiting || !inputs.equals(lastInputs) ? 0 : unchangedTicks + 1;
    lastInputs = inputs;
    return !isSteady() || unchangedTicks % STEADY_TICKS_PER_RECONCILIATION == 0;
  }

  boolean isSteady() {
    return unchangedTicks >= TICKS_UNTIL_STEADY;
  }
}
