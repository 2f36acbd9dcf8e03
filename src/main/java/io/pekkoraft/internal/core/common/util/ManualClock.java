package io.pekkoraft.internal.core.common.util;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The {@link SystemClock} of an actor system in which a test advances the time with Pekko's {@code
 * ManualTime}. The monotonic clock and the wall clock both follow the time of the test's scheduler,
 * in whole milliseconds, so that timers and deadlines agree.
 *
 * <p>The scheduler is read by reflection, because Pekko's test kit may not be on the class path.
 */
final class ManualClock implements SystemClock {
  private static final String SCHEDULER = "org.apache.pekko.testkit.ExplicitlyTriggeredScheduler";

  private static final ExtensionKey<Choice> CHOICE = new ExtensionKey<>(ManualClock::choose);

  private final Scheduler scheduler;
  private final Method currentTimeMs;
  private final long startMicros = EpochMicros.now();

  /**
   * The highest time that has been read from the scheduler. This value keeps the clock monotonic,
   * because the scheduler sets its time to the due time of each timer that it runs. If another
   * thread adds a timer while the test is advancing the time, that due time may lie in the past.
   */
  private final AtomicLong latestMillis = new AtomicLong();

  private record Choice(Optional<SystemClock> clock) implements Extension {}

  private ManualClock(Scheduler scheduler, Method currentTimeMs) {
    this.scheduler = scheduler;
    this.currentTimeMs = currentTimeMs;
  }

  /**
   * Returns the manual clock of an actor system, or empty if the actor system does not use the
   * scheduler of {@code ManualTime}.
   */
  static Optional<SystemClock> of(ActorSystem<?> system) {
    return CHOICE.apply(system).clock();
  }

  private static Choice choose(ActorSystem<?> system) {
    var scheduler = system.classicSystem().scheduler();
    for (Class<?> type = scheduler.getClass(); type != null; type = type.getSuperclass()) {
      if (type.getName().equals(SCHEDULER)) {
        try {
          return new Choice(
              Optional.of(new ManualClock(scheduler, type.getMethod("currentTimeMs"))));
        } catch (NoSuchMethodException e) {
          throw unreadable(e);
        }
      }
    }
    return new Choice(Optional.empty());
  }

  private long elapsedMillis() {
    try {
      return latestMillis.accumulateAndGet((Long) currentTimeMs.invoke(scheduler), Math::max);
    } catch (ReflectiveOperationException e) {
      throw unreadable(e);
    }
  }

  private static IllegalStateException unreadable(ReflectiveOperationException cause) {
    return new IllegalStateException(
        "Pekko Raft can't read the time of ManualTime in this version of Pekko. Run the test"
            + " without ManualTime.",
        cause);
  }

  @Override
  public long nanoTime() {
    return TimeUnit.MILLISECONDS.toNanos(elapsedMillis());
  }

  @Override
  public long wallMicros() {
    return startMicros + TimeUnit.MILLISECONDS.toMicros(elapsedMillis());
  }

  @Override
  public boolean isManual() {
    return true;
  }
}
