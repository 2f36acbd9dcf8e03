package io.pekkoraft.internal.core.transport.request;

import io.pekkoraft.internal.core.transport.request.OutboundRequests.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.Cancellable;

/**
 * A scheduler whose timers never fire on their own. It records the timers, so that a test can
 * inspect them and run their tasks.
 */
final class ManualScheduler implements Scheduler {
  private final List<Timer> all = new ArrayList<>();

  static final class Timer implements Cancellable {
    private final Duration delay;
    private final Runnable task;
    private boolean cancelled;

    private Timer(Duration delay, Runnable task) {
      this.delay = delay;
      this.task = task;
    }

    Duration delay() {
      return delay;
    }

    Runnable task() {
      return task;
    }

    @Override
    public boolean cancel() {
      cancelled = true;
      return true;
    }

    @Override
    public boolean isCancelled() {
      return cancelled;
    }
  }

  @Override
  public Cancellable scheduleOnce(Duration delay, Runnable task) {
    var timer = new Timer(delay, task);
    all.add(timer);
    return timer;
  }

  /** All started timers, including cancelled ones; the test may clear the list. */
  List<Timer> all() {
    return all;
  }
}
