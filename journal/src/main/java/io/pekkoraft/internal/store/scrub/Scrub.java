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
 * Reads all data of a node in the background, to find corruption while other replicas can still
 * repair it.
 *
 * <p>Checksums reveal corruption only when the data is read, and old events may not be read for
 * years. By then, all replicas could be corrupt. The scrub therefore runs a periodic <em>pass</em>
 * over all data. A pass consists of <em>checks</em> that verify the checksums of RocksDB's files,
 * the write-ahead log and the Raft snapshots, and that compare each replica with the replicas on
 * other nodes ({@link ReplicaComparison}). A check that cannot be completed, for example because
 * other nodes are down, is repeated. After a restart, the node continues the interrupted pass.
 *
 * <p>By default, a pass starts every 24 hours and reads 2 MiB/s. It aims to finish in half of that
 * interval, which is enough for 84 GiB. If there is more to read, {@link ScrubSchedule} raises the
 * rate, up to a maximum. This class is thread-safe.
 */
public final class Scrub {
  static final String INTERVAL = "pekko-raft.event-store.scrub.interval";

  /**
   * The delay between the creation of the scrub and the earliest start of a periodic pass, and the
   * delay before checks that could not be completed are repeated. If the configured interval is
   * shorter, the interval is used instead.
   */
  static final Duration SOON = Duration.ofMinutes(5);

  private final NodeStore store;
  private final SystemClock clock;
  private final Optional<ReplicaComparison> comparison;
  private final JobActor<ScrubJob> job;

  /**
   * The settings of the scrub.
   *
   * @param interval the time from the start of one pass to the start of the next, or empty if
   *     periodic passes are disabled
   * @param rate the normal read rate, in bytes per second
   * @param maxRate the limit, in bytes per second, up to which the rate is raised if a pass would
   *     otherwise take too long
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
   * Starts the scrub on a node that has a data directory (the directory in which a node stores its
   * replicas). The scrub must be created before the node's peers start. It stops when the actor
   * system terminates.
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
   * Runs an additional pass without a rate limit. The pass normally starts immediately. If a check
   * of a replica is already partly done, it continues from its current position.
   *
   * @return a stage that completes with false if a check could not be completed or ended with
   *     unrepaired corruption, and with true otherwise
   */
  public CompletionStage<Boolean> runPass() {
    var result = job.call(ScrubJob::requestPass).thenCompose(pass -> pass);
    job.wake();
    return result;
  }

  /**
   * Rewrites the file that stores the scrub's position, which includes the database key at which
   * each comparison resumes. When the stage completes, the file contains no key that had been
   * deleted before this call. The erasure, which removes the bytes of deleted data from the node's
   * files, calls this method, because a key may contain personal data.
   */
  public CompletionStage<Done> savePosition() {
    return job.call(ScrubJob::savePosition);
  }
}
