package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.pekkoraft.internal.core.raft.wal.WalMetrics;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Records the metrics of the node's write-ahead log (WAL) with Micrometer. The WAL stores the Raft
 * logs, and is called "journal" in the meter names. The setting {@code
 * pekko-raft.monitoring.metrics} controls whether this factory is used.
 */
public final class MicrometerWalMetrics implements WalMetrics.Factory {
  /**
   * Creates the factory.
   *
   * @throws IllegalStateException if Micrometer is not on the class path
   */
  public MicrometerWalMetrics() {
    MetricsSettings.requireMicrometer();
  }

  @Override
  public WalMetrics of(ClassicActorSystemProvider system) {
    return new JournalMeters(
        MeterRegistration.get(Adapter.toTyped(system.classicSystem())).registry());
  }

  private static final class JournalMeters implements WalMetrics {
    private final MeterRegistry registry;
    private final Timer syncTime;
    private final Counter writes;
    private final Counter syncedBytes;
    private final Counter failures;

    JournalMeters(MeterRegistry registry) {
      this.registry = registry;
      syncTime = RaftMeter.JOURNAL_SYNC.timer(registry, Tags.empty());
      writes = RaftMeter.JOURNAL_WRITES.counter(registry, Tags.empty());
      syncedBytes = RaftMeter.JOURNAL_SIZE.counter(registry, Tags.empty());
      failures = RaftMeter.JOURNAL_FAILURES.counter(registry, Tags.empty());
    }

    @Override
    public void synced(int writeCount, long bytes, Duration duration) {
      syncTime.record(duration);
      writes.increment(writeCount);
      syncedBytes.increment(bytes);
    }

    @Override
    public void failed() {
      failures.increment();
    }

    @Override
    public void queuedWrites(LongSupplier writeCount) {
      RaftMeter.JOURNAL_QUEUE.gauge(registry, writeCount::getAsLong);
    }

    @Override
    public void queuedBytes(LongSupplier bytes) {
      RaftMeter.JOURNAL_QUEUE_SIZE.gauge(registry, bytes::getAsLong);
    }

    @Override
    public void freeSpace(LongSupplier bytes) {
      RaftMeter.JOURNAL_FREE.gauge(registry, bytes::getAsLong);
    }
  }
}
