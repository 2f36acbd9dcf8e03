package io.pekkoraft.internal.core.common.util;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.concurrent.ExecutionContext;

@ModelChecked
class CallbackExecutorLincheckTest {
  private static CallbackExecutor executor(Executor dispatcher, Executor timer) {
    var context = ExecutionContext.fromExecutor(dispatcher);
    return new CallbackExecutor(() -> context, timer, Runnable::run);
  }

  @Test
  @DisplayName("a callback that arrives while a task ends runs once, without the help of the timer")
  void callbackWhileTaskEnds() {
    Interleavings.check(
        100,
        threads -> {
          var tasks = new ConcurrentLinkedQueue<Runnable>();
          var executor = executor(tasks::add, check -> {});
          var runs = new AtomicInteger();
          executor.execute(() -> runs.addAndGet(1));
          threads.run(tasks.remove(), () -> executor.execute(() -> runs.addAndGet(10)));
          Interleavings.runAll(tasks);
          assertEquals(11, runs.get());
        });
  }

  @Test
  @DisplayName("a callback that arrives while the backlog check ends passes a blocked callback")
  void callbackWhileCheckEnds() {
    Interleavings.check(
        100,
        threads -> {
          var tasks = new ConcurrentLinkedQueue<Runnable>();
          var checks = new ConcurrentLinkedQueue<Runnable>();
          var executor = executor(tasks::add, checks::add);
          var runs = new AtomicInteger();
          var runsWhileBlocked = new AtomicInteger();
          // The second callback schedules a check, which will find no backlog.
          executor.execute(() -> {});
          executor.execute(() -> {});
          Interleavings.runAll(tasks);
          // The race takes place inside this callback, so its task counts as blocked.
          executor.execute(() -> {
            threads.run(checks.remove(), () -> executor.execute(runs::incrementAndGet));
            if (!checks.isEmpty()) {
              checks.remove().run();
            }
            Interleavings.runAll(tasks);
            runsWhileBlocked.set(runs.get());
          });
          Interleavings.runAll(tasks);
          assertEquals(1, runsWhileBlocked.get());
        });
  }

  @Test
  @DisplayName("a callback that arrives while the actor system terminates runs once")
  void callbackDuringTermination() {
    Interleavings.check(
        100,
        threads -> {
          var executor = executor(task -> {}, check -> {});
          var runs = new AtomicInteger();
          threads.run(executor::terminated, () -> executor.execute(runs::incrementAndGet));
          assertEquals(1, runs.get());
        });
  }
}
