package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused.Reason;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Records the metrics of Raft peers and entity types with Micrometer. This factory is used if
 * {@code pekko-raft.monitoring.metrics} selects {@code micrometer}.
 */
public final class MicrometerRaftMetrics implements RaftMetrics.Factory {
  /**
   * Creates the factory.
   *
   * @throws IllegalStateException if Micrometer is not on the class path
   */
  public MicrometerRaftMetrics() {
    MetricsSettings.requireMicrometer();
  }

  @Override
  public void start(ActorSystem<?> system) {
    MeterRegistration.get(system);
  }

  @Override
  public RaftMetrics.EntityType ofEntityType(ActorSystem<?> system, String type) {
    var registry = MeterRegistration.get(system).registry();
    var commands = RaftMeter.ENTITY_COMMANDS.timer(registry, Tags.of("type", type));
    var failures = RaftMeter.ENTITY_FAILURES.counter(registry, Tags.of("type", type));
    return (nanos, hasFailed) -> {
      commands.record(nanos, TimeUnit.NANOSECONDS);
      if (hasFailed) {
        failures.increment();
      }
    };
  }

  @Override
  public RaftMetrics of(ActorSystem<?> system, String group, PeerId peer) {
    var meterRegistration = MeterRegistration.get(system);
    return new PeerMeters(meterRegistration.registry(), meterRegistration.admit(group, peer));
  }

  @Override
  public void remove(ActorSystem<?> system, String group, PeerId peer) {
    MeterRegistration.get(system).remove(group, peer);
  }

  /**
   * Records the measurements of one peer. The constructor registers all meters whose tags are
   * known, so each is exported even before its first measurement.
   */
  static final class PeerMeters implements RaftMetrics {
    private final MeterRegistry registry;
    private final Tags tags;
    private final Counter commands;
    private final Counter commandBytes;
    private final Counter applied;
    private final Counter appended;
    private final Counter appendedBytes;
    private final Counter notifications;
    private final Counter notificationGaps;
    private final Counter candidacies;
    private final Timer commandLatency;
    private final Timer writeLatency;
    private final Timer electionDuration;
    private final Map<Reason, Counter> refusals = new EnumMap<>(Reason.class);
    private final Map<Class<?>, Counter> reads = new HashMap<>();

    PeerMeters(MeterRegistry registry, Tags tags) {
      this.registry = registry;
      this.tags = tags;
      commands = RaftMeter.COMMANDS.counter(registry, tags);
      commandBytes = RaftMeter.COMMANDS_SIZE.counter(registry, tags);
      applied = RaftMeter.APPLIED.counter(registry, tags);
      appended = RaftMeter.APPENDED.counter(registry, tags);
      appendedBytes = RaftMeter.APPENDED_SIZE.counter(registry, tags);
      notifications = RaftMeter.NOTIFICATIONS.counter(registry, tags);
      notificationGaps = RaftMeter.NOTIFICATION_GAPS.counter(registry, tags);
      candidacies = RaftMeter.CANDIDACIES.counter(registry, tags);
      commandLatency = RaftMeter.COMMAND_LATENCY.timer(registry, tags);
      writeLatency = RaftMeter.WRITE.timer(registry, tags);
      electionDuration = RaftMeter.ELECTION.timer(registry, tags);
      for (var reason : Reason.values()) {
        refusals.put(
            reason,
            RaftMeter.REFUSALS.counter(registry, tags.and("reason", lowerCase(reason.name()))));
      }
      for (var kind : List.of(ReadConsistency.class.getPermittedSubclasses())) {
        reads.put(
            kind,
            RaftMeter.READS.counter(
                registry, tags.and("consistency", lowerCase(kind.getSimpleName()))));
      }
    }

    private static String lowerCase(String name) {
      return name.toLowerCase(Locale.ROOT);
    }

    @Override
    public void proposed(int bytes) {
      commands.increment();
      commandBytes.increment(bytes);
    }

    @Override
    public void refused(Reason reason) {
      refusals.get(reason).increment();
    }

    @Override
    public void applied(int entries, long nanos) {
      applied.increment(entries);
      commandLatency.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void appended(int entries, long bytes) {
      appended.increment(entries);
      appendedBytes.increment(bytes);
    }

    @Override
    public void written(long nanos) {
      writeLatency.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void read(ReadConsistency consistency) {
      reads.get(consistency.getClass()).increment();
    }

    @Override
    public void notified(int count) {
      notifications.increment(count);
    }

    @Override
    public void subscriberTooLate() {
      notificationGaps.increment();
    }

    @Override
    public void slowHandler(String kind, Class<?> type, long nanos) {
      RaftMeter.SLOW_HANDLERS
          .counter(registry, tags.and("kind", kind, "class", type.getName()))
          .increment(nanos / 1e9);
    }

    @Override
    public void electionStarted() {
      candidacies.increment();
    }

    @Override
    public void electionWon(long nanos) {
      electionDuration.record(nanos, TimeUnit.NANOSECONDS);
    }
  }
}
