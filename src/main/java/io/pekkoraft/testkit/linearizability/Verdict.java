package io.pekkoraft.testkit.linearizability;

/** Whether a {@link History} is linearizable. */
public sealed interface Verdict {
  /**
   * The number of steps that the search took, which does not depend on the speed of the machine.
   */
  long steps();

  /**
   * Some order of the operations explains all results: in that order, the state machine returns
   * them.
   */
  record Linearizable(long steps) implements Verdict {}

  /**
   * No order explains the results.
   *
   * @param firstUnexplained the first operation, in the order of returns, that can't be explained:
   *     some order explains the results of all operations that returned earlier, but none explains
   *     this result as well
   */
  record NotLinearizable(Object key, Operation firstUnexplained, String explanation, long steps)
      implements Verdict {
    @Override
    public String toString() {
      return "Not linearizable: " + explanation;
    }
  }

  /**
   * The search reached its limit of steps.
   *
   * @param firstUnexplained the first operation, in the order of returns, that the search had not
   *     explained when it stopped
   */
  record Undecided(Object key, Operation firstUnexplained, String explanation, long steps)
      implements Verdict {
    @Override
    public String toString() {
      return "Undecided after "
          + steps
          + " steps (perKey or a higher maxSteps may decide it): "
          + explanation;
    }
  }
}
