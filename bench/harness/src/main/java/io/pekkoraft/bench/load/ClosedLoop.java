package io.pekkoraft.bench.load;

import io.pekkoraft.bench.load.Workload.Operation;
import io.pekkoraft.bench.peers.RaftPeer;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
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
  private static final int FILL_IN_FLIGHT = 1024;

  /** The wait after a failure. Without it, a group without a leader would be asked all the time. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Makes each command of a process different. */
  private static final AtomicLong SEQUENCE = new AtomicLong();

  private final RaftPeer peer;
  private final Workload workload;
  private final Semaphore permits;
  private final ConcurrentHistogram nanos = new ConcurrentHistogram(LONGEST_NANOS, 3);
  private final LongAdder failures = new LongAdder();
  private final AtomicReference<Throwable> firstFailure = new AtomicReference<>();
  private volatile boolean measuring;

  /** Whether a request has failed since the last one was sent. */
  private volatile boolean failing;

  private volatile boolean stopped;

  private ClosedLoop(RaftPeer peer, Workload workload) {
    this.peer = peer;
    this.workload = workload;
    this.permits = new Semaphore(workload.inFlight());
  }

  /**
   * Runs the load and measures its last part.
   *
   * @param pids the processes whose use of the processors is measured
   */
  public static Measurement run(
      RaftPeer peer, Workload workload, Duration warmUp, Duration measured, Collection<Long> pids)
      throws InterruptedException, TimeoutException {
    return run(peer, workload, warmUp, () -> TimeUnit.NANOSECONDS.sleep(measured.toNanos()), pids);
  }

  /** The measured part of a run. */
  @FunctionalInterface
  public interface Period {
    void awaitEnd() throws InterruptedException;
  }

  /** Runs the load, and measures it from the end of the warm-up to the end of the period. */
  public static Measurement run(
      RaftPeer peer, Workload workload, Duration warmUp, Period measured, Collection<Long> pids)
      throws InterruptedException, TimeoutException {
    var loop = new ClosedLoop(peer, workload);
    loop.start();
    TimeUnit.NANOSECONDS.sleep(warmUp.toNanos());
    var before = ResourceUsage.of(pids);
    loop.measuring = true;
    measured.awaitEnd();
    loop.measuring = false;
    var used = ResourceUsage.of(pids).minus(before);
    loop.stop();
    return loop.measurement(used);
  }

  /**
   * Appends this number of commands to the log as fast as possible.
   *
   * @return false if a command has failed, which ends the filling
   */
  public static boolean fill(RaftPeer peer, int commands, int payloadBytes) throws Exception {
    var permits = new Semaphore(FILL_IN_FLIGHT);
    var failure = new AtomicReference<Throwable>();
    for (var i = 0; i < commands && failure.get() == null; i++) {
      permits.acquire();
      peer.propose(
          command(payloadBytes),
          failed -> {
            if (failed != null) {
              failure.set(failed);
            }
            permits.release();
          });
    }
    permits.acquire(FILL_IN_FLIGHT);
    if (failure.get() != null) {
      failure.get().printStackTrace();
    }
    return failure.get() == null;
  }

  static byte[] command(int payloadBytes) {
    var command = new byte[payloadBytes];
    ByteBuffer.wrap(command).putLong(SEQUENCE.incrementAndGet());
    return command;
  }

  private void start() {
    var threads = workload.inFlight() == 1 ? 1 : 2;
    for (var i = 1; i <= threads; i++) {
      var thread = new Thread(this::send, "load-" + i);
      thread.setDaemon(true);
      thread.start();
    }
  }

  private void send() {
    while (true) {
      permits.acquireUninterruptibly();
      if (stopped) {
        permits.release();
        return;
      }
      if (failing) {
        failing = false;
        LockSupport.parkNanos(PAUSE_NANOS);
      }
      var sent = System.nanoTime();
      RaftPeer.Callback callback = failure -> completed(sent, failure);
      try {
        if (workload.operation() == Operation.READ) {
          peer.read(callback);
        } else {
          peer.propose(command(workload.payloadBytes()), callback);
        }
      } catch (Exception refused) {
        callback.completed(refused);
      }
    }
  }

  private void completed(long sent, Throwable failure) {
    if (failure != null) {
      firstFailure.compareAndSet(null, failure);
      failures.increment();
      failing = true;
    } else if (measuring) {
      nanos.recordValue(Math.min(System.nanoTime() - sent, LONGEST_NANOS));
    }
    permits.release();
  }

  private void stop() throws InterruptedException, TimeoutException {
    stopped = true;
    if (!permits.tryAcquire(workload.inFlight(), DRAIN_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new TimeoutException(
          (workload.inFlight() - permits.availablePermits())
              + " requests have had no reply for "
              + DRAIN_LIMIT.toSeconds()
              + " s after the end of the load.");
    }
    permits.release(workload.inFlight());
    if (firstFailure.get() != null) {
      System.err.println(failures + " requests have failed; the first one:");
      firstFailure.get().printStackTrace();
    }
  }

  private Measurement measurement(ResourceUsage used) {
    var count = (double) nanos.getTotalCount();
    return new Measurement()
        .with(Metric.THROUGHPUT, count * 1e9 / used.wallNanos())
        .with(Metric.P50, nanos.getValueAtPercentile(50) / 1e6)
        .with(Metric.P99, nanos.getValueAtPercentile(99) / 1e6)
        .with(Metric.P99_9, nanos.getValueAtPercentile(99.9) / 1e6)
        .with(Metric.CPU_TIME, used.cpuNanos() / 1e3 / count)
        .with(Metric.CONTEXT_SWITCHES, used.contextSwitches() / count)
        .with(Metric.DISK_SYNCS, used.diskSyncs() / count)
        .with(Metric.COMPILERS, 100.0 * used.compilerNanos() / used.wallNanos())
        .with(Metric.FAILURES, failures.sum());
  }
}
