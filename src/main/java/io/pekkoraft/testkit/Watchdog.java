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
 * Fails a {@link Simulation} or a test whose thread hangs. A simulation has only one thread, so
 * code that waits for a latch or loops forever would otherwise block the test without reporting the
 * simulation's random seed.
 *
 * <p>The watchdog does not measure wall-clock time, because a thread with a low priority may not be
 * scheduled for minutes. Instead, it adds up the processor time that the thread uses and the time
 * during which the thread is blocked. When that sum reaches the limit without any progress, the
 * watchdog interrupts the thread, and {@link #run} throws a {@link Hang}. Java cannot safely stop a
 * thread that ignores interrupts, so in that case the watchdog prints the failure and halts the
 * JVM.
 *
 * <p>The simulation runs on the caller's thread rather than on a new thread that could be abandoned
 * if it hangs. The numbers that {@code ThreadLocalRandom} produces depend on the id of the thread,
 * so two runs with the same seed could differ if each had its own thread.
 *
 * <p>This class is not part of the public API. It is public because the library's own tests use it
 * from other packages and class loaders.
 */
@InternalApi
public final class Watchdog {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

  /**
   * The maximum time that an interrupted thread is given to clean up before the JVM is halted. If
   * the watchdog's limit is shorter, that limit applies instead.
   */
  private static final Duration MAX_GRACE_PERIOD = Duration.ofMinutes(1);

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final ScheduledThreadPoolExecutor SAMPLER = newSampler();
  private static final ThreadLocal<Watchdog> INNERMOST = new ThreadLocal<>();

  private final Thread thread = Thread.currentThread();
  private final String subject;
  private final Duration limit;

  /**
   * Supplies the progress of the watched thread. Whenever the value changes, the time that counts
   * toward the limit is reset to zero.
   */
  private final LongSupplier progress;

  /**
   * The enclosing watchdog that was already watching this thread, such as the watchdog of the whole
   * test, or null if there is no enclosing watchdog.
   */
  private final Watchdog outer = INNERMOST.get();

  private boolean stopped;
  private long lastProgress;
  private long lastCpuNanos = cpuNanos();
  private long nanosWithoutProgress;

  /** The failure to throw, or null until the thread has reached the limit. */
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

  /**
   * The code that a watchdog runs and watches. It returns a value and may throw checked exceptions.
   */
  public interface Body<T, E extends Throwable> {
    T run() throws E;
  }

  /**
   * Runs {@code body} on the current thread, and fails if it does not complete within the limit.
   *
   * @param subject the text for the failure message that describes what the thread runs and how to
   *     run it again
   * @param limit the maximum time that the thread may spend computing or blocked, or zero for no
   *     limit
   * @throws Hang if the thread has reached the limit, regardless of what {@code body} returns or
   *     throws
   */
  public static <T, E extends Throwable> T run(String subject, Duration limit, Body<T, E> body)
      throws E {
    return new Watchdog(subject, limit, () -> 0).watch(body);
  }

  /**
   * Runs a simulation on the current thread, and throws a {@link Hang} if the thread computes or is
   * blocked for too long without starting a new step. A step is, for example, one run of an actor's
   * mailbox. The system property {@code sim.timeout-seconds} sets this time limit (the step limit),
   * and the default is 120 seconds.
   *
   * @param steps returns the number of steps that the simulation has executed so far
   */
  public static <T, E extends Throwable> T runSteps(long seed, LongSupplier steps, Body<T, E> body)
      throws E {
    var subject = "Seed %d. Replay it with -Dsim.seed=%1$d".formatted(seed);
    return new Watchdog(subject, stepLimit(), steps).watch(body);
  }

  /**
   * Runs a test with one seed, and throws a {@link Hang} if the total time during which the thread
   * computes or is blocked reaches three times the step limit of {@link #runSteps}. Unlike that
   * method, this method also works for a simulation that does not count steps, and it detects a
   * simulation that advances its virtual time forever.
   */
  public static <T, E extends Throwable> T runSeed(String subject, Body<T, E> body) throws E {
    return run(subject, stepLimit().multipliedBy(3), body);
  }

  /**
   * Returns the failure of a watchdog that watches the current thread and has reached its limit, or
   * empty if there is no such watchdog.
   */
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
      Thread.interrupted(); // Clear the interrupt flag, which would otherwise fail the next test.
      throw hang;
    }
  }

  private synchronized void sample() {
    if (stopped) {
      return;
    }
    var cpuNanos = cpuNanos();
    var info = THREADS.getThreadInfo(thread.threadId());
    var isInNative = info != null && info.isInNative();
    nanosWithoutProgress += chargedNanos(thread.getState(), isInNative, cpuNanos - lastCpuNanos);
    lastCpuNanos = cpuNanos;
    if (hang == null) {
      checkProgress();
    } else if (nanosWithoutProgress < Math.min(limit.toNanos(), MAX_GRACE_PERIOD.toNanos())) {
      // Interrupt again, because the thread may have swallowed the previous interrupt and blocked
      // again.
      thread.interrupt();
    } else {
      halt();
    }
  }

  /**
   * Returns the nanoseconds since the previous sample that count toward the limit. A blocked thread
   * is charged the whole sample interval. A runnable thread is charged only its processor time, so
   * waiting for a processor does not count.
   *
   * <p>Java also reports a thread as runnable while it is blocked in a system call, such as a read
   * from a socket. A thread that is in native code and has used no processor time therefore counts
   * as blocked.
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
    // Write directly to the file descriptor, because a test runner may buffer System.err, and the
    // buffered text would be lost when the JVM halts.
    var console = new PrintStream(new FileOutputStream(FileDescriptor.err), true);
    hang.printStackTrace(console);
    console.println("The thread has not reacted to an interrupt, so the watchdog halts the JVM.");
    Runtime.getRuntime().halt(1);
  }

  private void printOtherThreads() {
    var text = new StringBuilder("A thread hangs. The other threads of the JVM are:");
    Thread.getAllStackTraces()
        .forEach((other, stack) -> {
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
    return THREADS.getThreadCpuTime(thread.threadId());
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
