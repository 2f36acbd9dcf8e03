package io.pekkoraft.internal.projection.view;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * An actor system extension that lists the projection instances that have been started on this node
 * and not stopped. An instance is removed from the list when it finds that it must not run, for
 * example because its projection has been dropped. Pausing an instance does not remove it. The
 * reports of the instances are used for the status of their projection.
 *
 * <p>The failures of an instance are kept here and not in the event store, because their text may
 * contain personal data, and because the store itself may be the cause. This class is thread-safe.
 */
public final class LocalInstances implements Extension {
  private static final ExtensionKey<LocalInstances> ID =
      new ExtensionKey<>(system -> new LocalInstances());

  private final AtomicLong numbers = new AtomicLong();

  /** The names of the projections that {@code ShardedProjection} runs in this actor system. */
  private final Set<String> shardedNames = ConcurrentHashMap.newKeySet();

  /** The latest report of each actor of an instance, by the number of its {@link Listing}. */
  private final Map<Long, Report> reports = new ConcurrentSkipListMap<>();

  /**
   * The status that a projection instance publishes on its node.
   *
   * @param buildNumber identifies the <em>build</em> for which the instance last started. A build
   *     is one pass of the projection over the events. The first build begins when the projection
   *     is created, and each rebuild, which processes all events again, begins another. The number
   *     is negative if the build is not known yet
   * @param hasEnded true if the instance's source has completed, the instance has reached its
   *     maximum number of restarts, or it cannot start because it is misconfigured
   * @param failuresInARow the current count of failures, such as those of the instance's stream or
   *     its handler. The count is reset, for example, by a commit or a long idle period
   * @param committed the number of envelopes that the reporting actor has committed since the
   *     instance was started on this node. An instance that fills a view (a read model in the event
   *     store) has two actors, which count separately
   * @param pendingSince normally the creation time of the oldest envelope that the instance has
   *     received but not yet both handled and committed
   */
  public record Report(
      String name,
      String key,
      @JsonProperty("generation") long buildNumber,
      boolean hasEnded,
      int failuresInARow,
      Optional<Failure> lastFailure,
      long committed,
      Optional<Instant> pendingSince) {}

  /**
   * A failure of a projection instance.
   *
   * @param offset the offset of the envelope on which the failure occurred, if it is known
   */
  public record Failure(Instant at, String text, Optional<String> offset) {}

  public static LocalInstances get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * The entry of one actor of a projection instance in the list of reports. The entry is not
   * visible until the actor publishes a report.
   */
  public final class Listing {
    private final long number = numbers.incrementAndGet();

    private Listing() {}

    public void publish(Report report) {
      reports.put(number, report);
    }

    public void withdraw() {
      reports.remove(number);
    }
  }

  /**
   * Returns a name for an actor of a projection instance. The name is unique on this node. It
   * contains a counter rather than a random part, so that a deterministic simulation test produces
   * the same names in each run.
   */
  public String newActorName(String prefix) {
    return prefix + "-" + numbers.incrementAndGet();
  }

  /**
   * Records that {@code ShardedProjection} is being initialized with the given projection name.
   * Returns false if the name is already recorded.
   */
  public boolean addSharded(String name) {
    return shardedNames.add(name);
  }

  /**
   * Removes a name that {@link #addSharded} has recorded, so that a failed initialization can be
   * retried.
   */
  public void removeSharded(String name) {
    shardedNames.remove(name);
  }

  public Listing newListing() {
    return new Listing();
  }

  public List<Report> reports() {
    return List.copyOf(reports.values());
  }
}
