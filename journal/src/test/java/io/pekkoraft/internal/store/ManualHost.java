package io.pekkoraft.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.reader.ReaderHost;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/**
 * Runs tasks, timers and actors on the test's thread, with a virtual clock. Nothing runs until the
 * test calls {@link #runTasks} or advances the clock with {@link #pass}.
 */
public final class ManualHost implements ReaderHost {
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final NavigableMap<Long, List<Runnable>> timers = new TreeMap<>();
  private final List<Actor<?>> actors = new ArrayList<>();
  private long millis = 1;

  /** The only exception that an actor may log. */
  public static final class InjectedBug extends RuntimeException {}

  /** Violates an invariant in a way that an actor may log. */
  public static void injectViolation() {
    try {
      Invariant.check(false, "the test's rule");
    } catch (Invariant.Violation violation) {
      violation.initCause(new InjectedBug());
      throw violation;
    }
  }

  private static boolean isInjected(Throwable failure) {
    return failure instanceof InjectedBug || failure.getCause() instanceof InjectedBug;
  }

  /** An actor with single timers. */
  private final class Actor<M> {
    private final BehaviorTestKit<M> kit;
    private final Map<Object, Runnable> timersByKey = new HashMap<>();

    Actor(Behavior<M> behavior) {
      this.kit = BehaviorTestKit.create(behavior);
    }

    boolean runOne() {
      if (!kit.selfInbox().hasMessages()) {
        return false;
      }
      kit.runOne();
      assertThat(kit.getAllLogEntries())
          .as("failures of the actor")
          .allMatch(entry -> entry.getErrorCause().filter(ManualHost::isInjected).isPresent());
      for (var effect : kit.getAllEffects()) {
        if (effect instanceof Effect.TimerScheduled<?> timer) {
          Runnable send = () -> timer.send().apply();
          cancel(timer.key());
          timersByKey.put(timer.key(), send);
          schedule(Duration.ofNanos(timer.delay().toNanos()), send);
        } else if (effect instanceof Effect.TimerCancelled cancelled) {
          cancel(cancelled.key());
        }
      }
      return true;
    }

    private void cancel(Object key) {
      var send = timersByKey.remove(key);
      tasks.remove(send);
      timers.values().removeIf(due -> due.remove(send) && due.isEmpty());
    }
  }

  /** The messages of the actor are handled like tasks, and its timers use the virtual clock. */
  public <M> ActorRef<M> spawn(Behavior<M> behavior) {
    var actor = new Actor<>(behavior);
    actors.add(actor);
    return actor.kit.getRef();
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  @Override
  public void schedule(Duration delay, Runnable task) {
    timers.computeIfAbsent(millis + delay.toMillis(), due -> new ArrayList<>()).add(task);
  }

  @Override
  public long currentTimeMillis() {
    return millis;
  }

  public void runTasks() {
    while (!tasks.isEmpty() || actors.stream().anyMatch(Actor::runOne)) {
      if (!tasks.isEmpty()) {
        tasks.remove().run();
      }
    }
  }

  public void pass(Duration time) {
    var end = millis + time.toMillis();
    runTasks();
    while (!timers.isEmpty() && timers.firstKey() <= end) {
      millis = timers.firstKey();
      tasks.addAll(timers.pollFirstEntry().getValue());
      runTasks();
    }
    millis = end;
  }

  public boolean hasTimers() {
    return !timers.isEmpty();
  }
}
