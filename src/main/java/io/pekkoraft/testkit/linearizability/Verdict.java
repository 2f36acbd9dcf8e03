package io.pekkoraft.testkit.linearizability;

/**
 * The result of checking a {@link History} with {@link Linearizability}: the history is
 * linearizable, is not linearizable, or could not be decided within the step limit.
 *
 * <p>With {@link Linearizability#perKey}, the operations are grouped by a <em>key</em> that the
 * caller chooses, and each group is checked separately. Otherwise all operations have the key
 * {@code "all"}.
 */
public sealed interface Verdict {
  /**
   * Returns the number of steps that the search took. The number does not depend on the speed of
   * the computer.
   */
  long steps();

  /**
   * The history is linearizable: there is a valid order of the operations in which the state
   * machine returns all recorded results.
   *
   * @param steps the number of search steps for all keys together
   */
  record Linearizable(long steps) implements Verdict {}

  /**
   * The history is not linearizable: there is no valid order of the operations in which the state
   * machine returns the recorded results.
   *
   * @param key the key whose operations are not linearizable (see {@link Linearizability#perKey})
   * @param firstUnexplained the first operation, in the order of returns, whose result cannot be
   *     explained. Some order explains the results of all operations that returned earlier, but no
   *     order explains this result as well without contradicting another recorded result
   * @param explanation a readable description of the order of operations that explains the longest
   *     part of the history, and of the operations that could come next
   * @param steps the number of search steps for all keys that were checked
   */
  record NotLinearizable(Object key, Operation firstUnexplained, String explanation, long steps)
      implements Verdict {
    @Override
    public String toString() {
      return "Not linearizable: " + explanation;
    }
  }

  /**
   * The search reached its step limit before it could decide whether the history is linearizable.
   * {@link Linearizability#perKey} or a higher {@link Linearizability#maxSteps} may lead to a
   * decision.
   *
   * @param key the first key whose search reached the limit without a decision
   * @param firstUnexplained the first operation, in the order of returns, whose result the search
   *     had not explained when it stopped
   * @param explanation a readable description of the order of operations with which the search has
   *     explained the longest part of the history, and of the operations that could come next
   * @param steps the number of search steps for this key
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
