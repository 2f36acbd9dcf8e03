package io.pekkoraft.internal.core.common.clock;

import io.pekkoraft.internal.core.common.util.EpochMicros;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Simulates the clocks of several machines, for tests of {@link ClusterClock}. The test advances
 * the true time, and controls how far each machine's wall clock deviates from it.
 */
public final class TestClocks {
  public final List<Machine> machines = new ArrayList<>();
  private long trueMicros = EpochMicros.of(Instant.parse("2027-01-01T00:00:00Z"));

  /** It runs one {@link ClusterClock} at a time. */
  public final class Machine {
    public final String name = "n" + machines.size();
    public ClusterClock clock;
    public Duration skew = Duration.ZERO;
    public boolean isDown;
    private long origin;

    /** Starts a process with a new monotonic clock. */
    public void restart() {
      origin = trueMicros + 7919L * name.hashCode();
      isDown = false;
      clock =
          ClusterClock.ofClusterNode(
              () -> trueMicros + skew.toMillis() * 1000, () -> 1000 * (trueMicros - origin));
      clock.setSources(
          machines.stream().filter(it -> it != this).map(it -> it.name).collect(Collectors.toSet()),
          true);
    }

    /** The others go on, and the own monotonic clock stands still. */
    public void suspend(Duration time) {
      isDown = true;
      var before = trueMicros;
      run(time);
      origin += trueMicros - before;
      isDown = false;
    }

    public void ask(Machine other, Duration there, Duration back) {
      var sent = clock.nanoTime();
      pass(there);
      var report = other.clock.report();
      pass(back);
      clock.receive(other.name, sent, report);
    }

    /** By how many milliseconds its reading is ahead of true time. */
    public long error() {
      return clock.read().millis() - trueMicros / 1000;
    }

    public long baselineError() {
      return (clock.baselineMicros() - trueMicros) / 1000;
    }

    public boolean isTrusted() {
      return clock.read().isTrusted();
    }
  }

  /** Starts a machine for each skew. They have not heard from each other. */
  public TestClocks(Duration... skews) {
    for (var skew : skews) {
      machines.add(new Machine());
      machines.get(machines.size() - 1).skew = skew;
    }
    machines.forEach(Machine::restart);
  }

  public Instant now() {
    return Instant.EPOCH.plusNanos(1000 * trueMicros);
  }

  /** No clock is read meanwhile. */
  public void pass(Duration time) {
    trueMicros += time.toNanos() / 1000;
  }

  public void exchange() {
    var running = machines.stream().filter(it -> !it.isDown).toList();
    for (var machine : running) {
      machine.clock.read();
      running.stream()
          .filter(other -> other != machine)
          .forEach(other -> machine.ask(other, Duration.ZERO, Duration.ZERO));
    }
  }

  /** Lets time pass, with an exchange before and after each second. */
  public void run(Duration time) {
    exchange();
    for (var second = 0; second < time.toSeconds(); second++) {
      pass(Duration.ofSeconds(1));
      exchange();
    }
  }
}
