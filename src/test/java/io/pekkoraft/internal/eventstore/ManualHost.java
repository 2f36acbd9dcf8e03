package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.eventstore.writer.WriterHost;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Runs tasks when the test says so, on a virtual clock. */
public final class ManualHost implements WriterHost {
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final NavigableMap<Long, List<Runnable>> timers = new TreeMap<>();
  private long millis = 1;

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
    while (!tasks.isEmpty()) {
      tasks.remove().run();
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
