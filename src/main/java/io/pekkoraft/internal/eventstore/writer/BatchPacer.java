package io.pekkoraft.internal.eventstore.writer;

import com.sun.management.OperatingSystemMXBean;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.SettingsReader;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Lets batches grow while a node is short of processor time. A batch costs the replicas several
 * times as much as a write in it, so the writers of the node then linger, and propose together.
 *
 * <p>The linger follows the time that requests queue for their writer's thread, which a slow disk
 * or network does not raise. It shrinks while processors are idle, because its own bursts make
 * queues too. Thread-safe.
 */
public final class BatchPacer {
  static final Duration WINDOW = Duration.ofMillis(500);

  private static final String MAX_LINGER = "pekko-raft.event-store.max-linger";
  private static final double SATURATED_LOAD = 0.8;

  /** Half a tick of Pekko's scheduler. */
  private static final Duration MIN_LINGER = Duration.ofMillis(5);

  /**
   * A saturated node answers a command after about 30 times the wait; lingering stays below that.
   */
  private static final int LINGER_PER_WAIT = 20;

  /** Nobody lingers unless so many writes are expected meanwhile. */
  private static final int MIN_WRITES = 16;

  private final long maxNanos;
  private final LongSupplier nanoTime;
  private final DoubleSupplier processorLoad;
  private final List<Runnable> lingering = new ArrayList<>();
  private long windowStart;
  private long writes;
  private long queuedNanos;
  private long lingerNanos;
  private boolean isLingering;

  BatchPacer(Duration maxLinger, LongSupplier nanoTime, DoubleSupplier processorLoad) {
    this.maxNanos = maxLinger.toNanos();
    this.processorLoad = processorLoad;
    this.nanoTime = nanoTime;
    this.windowStart = nanoTime.getAsLong();
  }

  /**
   * @param processorLoad returns the recent load, from 0 to 1
   */
  static BatchPacer of(ActorSystem<?> system, DoubleSupplier processorLoad) {
    var maxLinger =
        SettingsReader.durationOrOff(system.settings().config(), MAX_LINGER).orElse(Duration.ZERO);
    if (maxLinger.isNegative() || maxLinger.compareTo(WINDOW) > 0) {
      throw new IllegalArgumentException(
          MAX_LINGER
              + " must be off, or up to "
              + SettingsReader.text(WINDOW)
              + ", but is "
              + SettingsReader.text(maxLinger)
              + ".");
    }
    return new BatchPacer(maxLinger, Ask.in(system)::nanoTime, processorLoad);
  }

  /** The load of the container, or else of the machine; at most 0 if this JVM does not tell. */
  public static double processorLoad() {
    try {
      return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean machine
          ? machine.getCpuLoad()
          : 0;
    } catch (RuntimeException | LinkageError | InternalError unavailable) {
      return 0;
    }
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  /** Records a write that has reached its writer's thread. */
  synchronized void arrived(long submittedAt) {
    var now = nanoTime();
    writes++;
    queuedNanos += now - submittedAt;
    var elapsed = now - windowStart;
    if (elapsed >= WINDOW.toNanos()) {
      // It at most doubles, so that one pause of the JVM delays no later writes.
      var limit = Math.min(Math.max(2 * lingerNanos, MIN_LINGER.toNanos()), maxNanos);
      var next = Math.min(LINGER_PER_WAIT * queuedNanos / writes, limit);
      var hasIdleProcessors = pays(next, elapsed) && processorLoad.getAsDouble() < SATURATED_LOAD;
      lingerNanos = hasIdleProcessors ? Math.min(next, lingerNanos / 2) : next;
      isLingering = !isOutdated(now) && pays(lingerNanos, elapsed);
      windowStart = now;
      writes = 0;
      queuedNanos = 0;
    }
  }

  /**
   * Returns whether a batch must wait. If so, {@code release} runs later, as a task of the host.
   */
  synchronized boolean linger(WriterHost host, Runnable release) {
    if (!isLingering || isOutdated(nanoTime())) {
      return false;
    }
    if (lingering.isEmpty()) {
      host.schedule(Duration.ofNanos(lingerNanos), this::releaseAll);
    }
    lingering.add(() -> host.execute(release));
    return true;
  }

  private boolean pays(long linger, long elapsed) {
    return linger > MIN_LINGER.toNanos() && linger * writes / elapsed >= MIN_WRITES;
  }

  private boolean isOutdated(long now) {
    return now - windowStart > 2 * WINDOW.toNanos();
  }

  private synchronized void releaseAll() {
    lingering.forEach(Runnable::run);
    lingering.clear();
  }
}
