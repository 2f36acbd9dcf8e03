package io.pekkoraft;

import java.util.Queue;
import java.util.function.Consumer;
import org.jetbrains.lincheck.Lincheck;

/**
 * Runs a scenario with two threads many times under Lincheck's model checker, to find races that
 * are only a few instructions wide. A test with ordinary threads almost never hits such a race, and
 * the simulator has only one thread. Lincheck lets one thread run at a time and, in each run,
 * switches threads at different accesses to shared memory. It tries the interleavings with the
 * fewest switches first, in the same order on every machine, and prints the interleaving that
 * fails.
 *
 * <p>The scenario must create all of its state itself, because it runs many times. It should use
 * JUnit's assertions rather than AssertJ, whose many classes Lincheck would have to instrument.
 */
public final class Interleavings {
  /** Multiplies the number of interleavings of each scenario, for a longer search. */
  private static final int FACTOR = Integer.getInteger("lincheck.factor", 1);

  static {
    // Lincheck would print a warning for each field of each lambda and record that it meets.
    System.setProperty("lincheck.logLevel", "ERROR");
  }

  private final boolean isSwapped;
  private volatile Throwable failure;

  private Interleavings(boolean isSwapped) {
    this.isSwapped = isSwapped;
  }

  /**
   * Checks a scenario that calls {@link #run} once.
   *
   * <p>With one switch, Lincheck can interrupt only the thread that has started the other thread.
   * Interrupting the started thread takes two switches, and there are too many such interleavings
   * for a short test. The scenario is therefore checked twice, with the two tasks swapped.
   *
   * @param count the maximum number of interleavings in each of the two checks
   */
  public static void check(int count, Consumer<Interleavings> scenario) {
    Lincheck.runConcurrentTest(count * FACTOR, () -> scenario.accept(new Interleavings(false)));
    Lincheck.runConcurrentTest(count * FACTOR, () -> scenario.accept(new Interleavings(true)));
  }

  /** Runs two tasks concurrently, and returns when both have ended. */
  public void run(Runnable first, Runnable second) {
    var own = isSwapped ? second : first;
    var other = isSwapped ? first : second;
    // Subclass Thread. On Java 25, Lincheck misses races on objects that a thread reaches only
    // through its Runnable; see integration/findings/lincheck-misses-race-through-runnable.sh. Keep
    // the
    // declared type, by which Lincheck recognizes the calls of the thread's methods.
    Thread thread =
        new Thread() {
          @Override
          public void run() {
            try {
              other.run();
            } catch (RuntimeException | AssertionError e) {
              failure = e;
            }
          }
        };
    thread.start();
    own.run();
    try {
      thread.join();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    if (failure != null) {
      throw new AssertionError("A thread of the scenario has failed: " + failure, failure);
    }
  }

  /**
   * Runs the tasks of a queue that stands in for an executor, until the queue is empty. Work that
   * is still pending afterwards would wait forever, so a lost wake-up shows without a timeout.
   */
  public static void runAll(Queue<Runnable> tasks) {
    for (var task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }
}
