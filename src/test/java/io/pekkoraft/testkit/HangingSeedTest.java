package io.pekkoraft.testkit;

import static java.lang.Thread.State.BLOCKED;
import static java.lang.Thread.State.RUNNABLE;
import static java.lang.Thread.State.TIMED_WAITING;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.StateMachine;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks that a simulation fails if it is in a livelock, is blocked, or loops forever. */
@FullTier
class HangingSeedTest {
  /** Runs {@code action} in its command handler. */
  private static final class ActingMachine extends StateMachine<Integer> {
    private final Runnable action;

    ActingMachine(Runnable action) {
      this.action = action;
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Integer> commandHandler() {
      return (context, count, command) -> {
        action.run();
        return Effect().persist(count + 1).thenReply(count + 1);
      };
    }
  }

  private static void simulate(Runnable inHandler) {
    Simulation.of(() -> new ActingMachine(inHandler))
        .seed(42)
        .run(cluster -> cluster.replicate(new Mark("x"), 3));
  }

  @Test
  @DisplayName("tasks that start each other forever fail the run as a livelock, with its seed")
  void livelockOfTasks() {
    assertThatThrownBy(() -> simulate(HangingSeedTest::submitAgain))
        .hasMessageContaining("Seed 42 failed: livelock")
        .hasMessageContaining("-Dsim.seed=42");
  }

  private static void submitAgain() {
    CompletableFuture.runAsync(HangingSeedTest::submitAgain);
  }

  @Test
  @DisplayName("events that schedule each other without a delay fail the run as a livelock")
  void livelockOfEvents() {
    var world = new World(1, new Trace(0));
    scheduleAgain(world, 0);

    assertThatThrownBy(() -> world.runUntil(() -> false, 1))
        .hasMessageContaining("livelock")
        .hasMessageContaining("a callback of " + HangingSeedTest.class.getName());
  }

  @Test
  @DisplayName("the number of steps has no limit while virtual time advances")
  void longRun() {
    var world = new World(1, new Trace(0));
    scheduleAgain(world, 1);

    assertThat(world.runUntil(() -> false, 2L * World.MAX_STEPS_PER_INSTANT)).isFalse();
  }

  private static void scheduleAgain(World world, long nanos) {
    world.after(nanos, () -> scheduleAgain(world, nanos));
  }

  @Test
  @DisplayName(
      "the watchdog counts processor time and blocked time, but not waiting for a processor")
  void starvedThreadDoesNotHang() {
    assertThat(Watchdog.chargedNanos(RUNNABLE, false, 0)).as("starved").isZero();
    assertThat(Watchdog.chargedNanos(RUNNABLE, false, 7)).as("computing").isEqualTo(7);
    assertThat(Watchdog.chargedNanos(RUNNABLE, true, 7)).as("in native code").isEqualTo(7);
    assertThat(Watchdog.chargedNanos(RUNNABLE, true, 0)).as("in a system call").isPositive();
    assertThat(Watchdog.chargedNanos(BLOCKED, false, 0)).as("blocked").isPositive();
    assertThat(Watchdog.chargedNanos(TIMED_WAITING, false, 7)).as("polling").isGreaterThan(7);
  }

  @Test
  @DisplayName(
      "a handler that blocks fails the run with the seed and the stack, and the JVM goes on")
  void blockedHandler() throws Exception {
    assertThat(outputOfChild("block", 0))
        .containsSubsequence("hangs", "-Dsim.seed=42", "the outer command", "waitForever");
  }

  @Test
  @DisplayName("a handler that loops forever halts the JVM, which prints the seed and the stack")
  void spinningHandler() throws Exception {
    assertThat(outputOfChild("spin", 1))
        .containsSubsequence("hangs", "-Dsim.seed=42", "the outer command", "spinForever", "halts");
  }

  private static String outputOfChild(String mode, int expectedStatus) throws Exception {
    var classPath = System.getProperty("java.class.path");
    var process =
        ChildJvm.process("-cp", classPath, HangingSeedTest.class.getName(), mode)
            .redirectErrorStream(true)
            .start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(expectedStatus);
    return output;
  }

  /** Runs a simulation that hangs. It needs a JVM of its own, which the watchdog may halt. */
  public static void main(String[] args) {
    simulate(() -> {}); // Loads the classes, which must not count against the short limit.
    System.setProperty("sim.timeout-seconds", "2");
    try {
      Watchdog.run(
          "the outer command",
          Duration.ofHours(1),
          () -> {
            simulate(
                args[0].equals("spin")
                    ? HangingSeedTest::spinForever
                    : HangingSeedTest::waitForever);
            return null;
          });
    } catch (Watchdog.Hang hang) {
      hang.printStackTrace();
    }
  }

  private static void waitForever() {
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void spinForever() {
    while (true) {
      Thread.onSpinWait();
    }
  }
}
