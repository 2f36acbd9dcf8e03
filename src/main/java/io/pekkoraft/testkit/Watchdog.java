package io.pekkoraft.testkit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.LongSupplier;
import org.apache.pekko.annotation.InternalApi;

/**
 * Fails a simulation or a test whose thread hangs. A simulation has only one thread, so a handler
 * that waits for a latch, or loops forever, would otherwise stop it without naming the seed.
 *
 * <p>The watchdog does not measure wall-clock time, because a thread with a low priority may get no
 * processor for minutes. It adds up the processor time that the thread uses and the time in which
 * the thread is blocked. When that sum reaches the limit without progress, the watchdog interrupts
 * the thread, and {@link #run} throws a {@link Hang}. Java can't stop a thread that ignores
 * interrupts, so in that case the watchdog prints the failure and halts the JVM.
 *
 * <p>The simulation stays on the caller's thread, instead of a thread that could be abandoned,
 * because the numbers of {@code ThreadLocalRandom} depend on the id of the thread.
 *
 * <p>This class is public for the mutant tests, for the same reason as {@link NodeConfig}.
 */
@InternalApi
public final class Watchdog {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

  /** How long an interrupted thread may take to clean up, unless the limit is shorter. */
  private static final Duration MAX_GRACE_PERIOD = Duration.ofMinutes(1);

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final ScheduledThreadPoolExecutor SAMPLER = newSampler();
  private static final ThreadLocal<Watchdog> INNERMOST = new ThreadLocal<>();

  private final Thread thread = Thread.currentThread();
  private final String subject;
  private final Duration limit;

  /** The limit begins again whenever this value changes. */
  private final LongSupplier progress;

  /** The watchdog that already watched this thread, such as that of the test; null if none did. */
  private final Watchdog outer = INNERMOST.get();

  private boolean stopped;
  private long lastProgress;
  private long lastCpuNanos = cpuNanos();
  private long nanosWithoutProgress;

  /** Null until the limit is reached. */
  private volatile Hang hang;

  /** The failure of a thread that hangs. Its stack trace shows where the thread was hanging. */
  public static final class Hang extends AssertionError {
    private Hang(String message, StackTraceElement[] stack) {
      super(message);
      setStackTrace(stack);
    }
  }

  private Watchdog(String subject, Duration limit, LongSupplier progress) {
    this.subject = subject;
    this.limit = limit;
    this.progress = progress;
    this.lastProgress = progress.getAsLong();
  }

  /** Code that returns a value, and may throw checked exceptions. */
  public interface Body<T, E extends Throwable> {
    T run() throws E;
  }

  /**
   * Runs {@code body} on the current thread, and requires that it ends within the limit.
   *
   * @param subject says what the thread runs, and how to repeat it
   * @param limit 0 for no limit
   * @throws Hang if the thread has reached the limit, whatever {@code body} returns or throws
   */
  public static <T, E extends Throwable> T run(String subject, Duration limit, Body<T, E> body)
      throws E {
    return new Watchdog(subject, limit, () -> 0).watch(body);
  }

  /**
   * Runs a simulation, and requires that each of its steps ends within the limit.
   *
   * @param steps returns the number of steps so far
   */
  public static <T, E extends Throwable> T runSteps(long seed, LongSupplier steps, Body<T, E> body)
      throws E {
    var subject = "Seed %d. Replay it with -Dsim.seed=%1$d".formatted(seed);
    return new Watchdog(subject, stepLimit(), steps).watch(body);
  }

  /**
   * Runs one seed with a limit for the whole run. This also covers a simulation without a {@link
   * World}, and one that advances its virtual time forever.
   */
  public static <T, E extends Throwable> T runSeed(String subject, Body<T, E> body) throws E {
    return run(subject, stepLimit().multipliedBy(3), body);
  }

  /** Returns the failure if a watchdog of the current thread has reached its limit. */
  public static Optional<Hang> hangOfCurrentThread() {
    for (var watchdog = INNERMOST.get(); watchdog != null; watchdog = watchdog.outer) {
      if (watchdog.hang != null) {
        return Optional.of(watchdog.hang);
      }
    }
    return Optional.empty();
  }

  private static Duration stepLimit() {
    return Duration.ofSeconds(Long.getLong("sim.timeout-seconds", 120));
  }

  private <T, E extends Throwable> T watch(Body<T, E> body) throws E {
    if (limit.isZero()) {
      return body.run();
    }
    var millis = SAMPLE_INTERVAL.toMillis();
    var sampling = SAMPLER.scheduleWithFixedDelay(this::sample, millis, millis, MILLISECONDS);
    INNERMOST.set(this);
    try {
      return body.run();
    } finally {
      INNERMOST.set(outer);
      sampling.cancel(false);
      stopAndThrowHang();
    }
  }

  private synchronized void stopAndThrowHang() {
    stopped = true;
    if (hang != null) {
      Thread.interrupted(); // Clears the flag, which would fail the next test.
      throw hang;
    }
  }

  private synchronized void sample() {
    if (stopped) {
      return;
    }
    var cpuNanos = cpuNanos();
    var info = THREADS.getThreadInfo(thread.getId());
    var isInNative = info != null && info.isInNative();
    nanosWithoutProgress += chargedNanos(thread.getState(), isInNative, cpuNanos - lastCpuNanos);
    lastCpuNanos = cpuNanos;
    if (hang == null) {
      checkProgress();
    } else if (nanosWithoutProgress < Math.min(limit.toNanos(), MAX_GRACE_PERIOD.toNanos())) {
      thread.interrupt(); // The thread may have swallowed the last interrupt, and blocked again.
    } else {
      halt();
    }
  }

  /**
   * How much of the limit a thread has used since the last sample. A runnable thread is charged
   * only its processor time, so waiting for a processor is free. Java also reports a thread as
   * runnable while it is blocked in a system call, such as a read from a socket.
   */
  static long chargedNanos(Thread.State state, boolean isInNative, long usedCpuNanos) {
    var isBlocked = state != Thread.State.RUNNABLE || isInNative && usedCpuNanos == 0;
    return isBlocked ? SAMPLE_INTERVAL.toNanos() : usedCpuNanos;
  }

  private void checkProgress() {
    var current = progress.getAsLong();
    if (current != lastProgress) {
      lastProgress = current;
      nanosWithoutProgress = 0;
    } else if (nanosWithoutProgress >= limit.toNanos()) {
      nanosWithoutProgress = 0;
      hang = new Hang(describeHang(), thread.getStackTrace());
      printOtherThreads();
      thread.interrupt();
    }
  }

  private String describeHang() {
    var text =
        new StringBuilder(
            "The thread \"%s\" hangs: it has been blocked or computing for %d s, and is %s. It runs:"
                .formatted(thread.getName(), limit.toSeconds(), thread.getState()));
    for (var watchdog = this; watchdog != null; watchdog = watchdog.outer) {
      text.append("\n  ").append(watchdog.subject);
    }
    return text.toString();
  }

  private void halt() {
    // A test runner may buffer System.err, and would lose the text.
    var console = new PrintStream(new FileOutputStream(FileDescriptor.err), true);
    hang.printStackTrace(console);
    console.println("The thread has not reacted to an interrupt, so the watchdog halts the JVM.");
    Runtime.getRuntime().halt(1);
  }

  private void printOtherThreads() {
    var text = new StringBuilder("A thread hangs. The other threads of the JVM are:");
    Thread.getAllStackTraces()
        .forEach(
            (other, stack) -> {
              if (other != thread && other != Thread.currentThread()) {
                text.append("\n\"%s\" %s".formatted(other.getName(), other.getState()));
                for (var frame : stack) {
                  text.append("\n\tat ").append(frame);
                }
              }
            });
    System.out.println(text);
  }

  private long cpuNanos() {
    return THREADS.getThreadCpuTime(thread.getId());
  }

  private static ScheduledThreadPoolExecutor newSampler() {
    var sampler =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              var thread = new Thread(task, "simulation-watchdog");
              thread.setDaemon(true);
              return thread;
            });
    sampler.setRemoveOnCancelPolicy(true);
    return sampler;
  }
}
