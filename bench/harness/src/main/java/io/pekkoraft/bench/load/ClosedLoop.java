package io.pekkoraft.bench.load;

import io.pekkoraft.bench.load.Requests.Callback;
import io.pekkoraft.bench.load.Requests.Sender;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;

/**
 * Keeps a constant number of requests in flight: each reply permits the next request. Two threads
 * send them, or one thread if only one request is in flight.
 */
public final class ClosedLoop {
  private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(15);

  /** The wait after a failure. Without it, a group without a leader would be asked all the time. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * With many requests in flight, only one in this many is timed, because timing costs a tenth of a
   * fast read. The number is a prime, so that it is not in step with the size of a batch.
   */
  private static final int TIMED_EVERY = 17;

  private static final int MANY_IN_FLIGHT = 256;

  /** The threads outlive a load, because Linux forgets the switches of a thread that has ended. */
  private static final Executor THREADS =
      Executors.newFixedThreadPool(2, Thread.ofPlatform().name("load-", 1).daemon().factory());

  private final Sender sender;
  private final int inFlight;
  private final OptionalLong readResult;
  private final Semaphore permits;
  private final ConcurrentHistogram nanos = new ConcurrentHistogram(LONGEST_NANOS, 2);
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final AtomicReference<Throwable> firstFailure = new AtomicReference<>();
  private volatile boolean measuring;

  /** Whether a request has failed since the last one was sent. */
  private volatile boolean failing;

  private volatile boolean stopped;

  /**
   * @param readResult the value that each result of type {@code Long} must have, if any
   */
  public ClosedLoop(Sender sender, int inFlight, OptionalLong readResult) {
    this.sender = sender;
    this.inFlight = inFlight;
    this.readResult = readResult;
    this.permits = new Semaphore(inFlight);
  }

  /** The measured part of a run. */
  @FunctionalInterface
  public interface Period {
    void awaitEnd() throws InterruptedException;
  }

  /**
   * Runs the load, once, and waits for the last reply. The rate and the latencies are those of the
   * period. The numbers of acknowledged and failed requests are those of the whole load.
   *
   * @param settle the time before the period
   */
  public Measurement run(Duration settle, Period measured)
      throws InterruptedException, TimeoutException {
    var began = System.nanoTime();
    var before = 0L;
    measuring = settle.isZero();
    for (var i = 0; i < Math.min(inFlight, 2); i++) {
      THREADS.execute(this::send);
    }
    if (!measuring) {
      Thread.sleep(settle);
      began = System.nanoTime();
      before = acknowledged.sum();
      measuring = true;
    }
    measured.awaitEnd();
    var rate = (acknowledged.sum() - before) * 1e9 / (System.nanoTime() - began);
    measuring = false;
    stop();
    return new Measurement()
        .with(Metric.THROUGHPUT, rate)
        .with(Metric.P50, nanos.getValueAtPercentile(50) / 1e6)
        .with(Metric.P99, nanos.getValueAtPercentile(99) / 1e6)
        .with(Metric.ACKNOWLEDGED, acknowledged.sum())
        .with(Metric.FAILURES, failures.sum());
  }

  private void send() {
    var timedEvery = inFlight < MANY_IN_FLIGHT ? 1 : TIMED_EVERY;
    Callback untimed = this::completed;
    for (var count = 0L; ; count++) {
      permits.acquireUninterruptibly();
      if (stopped) {
        permits.release();
        return;
      }
      if (failing) {
        failing = false;
        LockSupport.parkNanos(PAUSE_NANOS);
      }
      try {
        sender.send(count % timedEvery == 0 ? timed(System.nanoTime()) : untimed);
      } catch (Exception refused) {
        untimed.completed(refused);
      }
    }
  }

  private Callback timed(long sent) {
    return (result, failure) -> {
      if (measuring && failure == null) {
        nanos.recordValue(Math.min(System.nanoTime() - sent, LONGEST_NANOS));
      }
      completed(result, failure);
    };
  }

  private void completed(Object result, Throwable failure) {
    if (failure != null) {
      failed(failure);
    } else if (readResult.isPresent()
        && result instanceof Long count
        && count != readResult.getAsLong()) {
      failed(new IllegalStateException("Read " + count + " instead of " + readResult.getAsLong()));
    } else {
      acknowledged.increment();
    }
    permits.release();
  }

  private void failed(Throwable failure) {
    firstFailure.compareAndSet(null, failure);
    failures.increment();
    failing = true;
  }

  private void stop() throws InterruptedException, TimeoutException {
    stopped = true;
    if (!permits.tryAcquire(inFlight, DRAIN_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new TimeoutException(
          (inFlight - permits.availablePermits())
              + " requests have had no reply for "
              + DRAIN_LIMIT.toSeconds()
              + " s after the end of the load.");
    }
    permits.release(inFlight);
    if (firstFailure.get() != null) {
      System.err.println(failures + " requests have failed; the first one:");
      firstFailure.get().printStackTrace();
    }
  }
}
