package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.JobActor;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.replica.NodeStore;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Reads all data of a node in the background, to find damage while other replicas can still repair
 * it.
 *
 * <p>Checksums reveal damage only when the data is read, and old events may not be read for years.
 * By then all replicas could be damaged. So a <em>pass</em> verifies the checksums of RocksDB's
 * files, the WAL and the snapshots, and compares each replica with those on other nodes ({@link
 * ReplicaComparison}). A check without a result, for example because nodes are down, is repeated. A
 * restart continues the pass.
 *
 * <p>By default a pass begins every 24 hours and reads 2 MiB/s. If it has more than 84 GiB to read,
 * {@link ScrubSchedule} raises the rate, so that it still ends within 12 hours. Thread-safe.
 */
public final class Scrub {
  static final String INTERVAL = "pekko-raft.event-store.scrub.interval";

  /** The longest wait before the first pass, and before checks without a result are repeated. */
  static final Duration SOON = Duration.ofMinutes(5);

  private final NodeStore store;
  private final SystemClock clock;
  private final Optional<ReplicaComparison> comparison;
  private final JobActor<ScrubJob> job;

  /**
   * @param interval from the beginning of a pass to that of the next; empty for no passes
   * @param rate in bytes per second
   * @param maxRate up to which the rate rises, if a pass would otherwise take too long
   */
  public record Settings(Optional<Duration> interval, long rate, long maxRate) {
    public Settings {
      if (interval.filter(it -> it.toMillis() < 1).isPresent()) {
        throw new IllegalArgumentException(INTERVAL + " must be at least 1 ms, or off.");
      }
    }

    public static Settings of(ActorSystem<?> system) {
      var config = system.settings().config();
      var limits = InternalLimits.ofNode(config);
      return new Settings(
          SettingsReader.durationOrOff(config, INTERVAL),
          limits.scrubRate(),
          limits.scrubMaxRate());
    }
  }

  /**
   * Starts the scrub of a node with a data directory, before its peers. It ends with the actor
   * system.
   */
  public Scrub(ActorSystem<?> system, Settings settings, NodeStore store, Placement placement) {
    var status = ScrubStatus.get(system);
    this.store = store;
    this.clock = SystemClock.of(system);
    this.comparison =
        placement.node().map(node -> new ReplicaComparison(system, store, placement, node));
    var checks = new NodeChecks(system, store, comparison, new ScrubPosition(store), status);
    this.job =
        new JobActor<>(system, "raft-scrub", new ScrubJob(settings, checks, clock::nanoTime));
    new JobActor<>(system, "raft-quarantine", QuarantineWatch.of(system, store, placement, status));
  }

  /**
   * Runs each check from its position to its end, without a throttle.
   *
   * @return whether all have a result
   */
  public CompletionStage<Boolean> runPass() {
    var result = job.call(ScrubJob::requestPass).thenCompose(pass -> pass);
    job.wake();
    return result;
  }

  /** Completes when the file with the scrub's position has no key that is deleted by now. */
  public CompletionStage<Done> savePosition() {
    return job.call(ScrubJob::savePosition);
  }
}
