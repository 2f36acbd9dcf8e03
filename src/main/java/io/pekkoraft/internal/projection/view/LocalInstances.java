package io.pekkoraft.internal.projection.view;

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
 * The instances of projections that were started on this node and not stopped, for the status.
 * Their failures are kept only here: the text may have personal data, and the store may be the
 * cause. Thread-safe.
 */
public final class LocalInstances implements Extension {
  private static final ExtensionKey<LocalInstances> ID =
      new ExtensionKey<>(system -> new LocalInstances());

  private final AtomicLong numbers = new AtomicLong();

  /** The projections that {@code ShardedProjection} runs in this actor system. */
  private final Set<String> shardedNames = ConcurrentHashMap.newKeySet();

  /** By the numbers of their listings. */
  private final Map<Long, Report> reports = new ConcurrentSkipListMap<>();

  /**
   * @param buildNumber in which it has last begun; negative until the store has answered
   * @param hasEnded whether its source has completed, or it has used up its restarts
   * @param failuresInARow of its runs and its handler, since it last made progress
   * @param committed how many envelopes it has committed
   * @param pendingSince the creation time of the oldest envelope that it has received and not
   *     committed
   */
  public record Report(
      String name,
      String key,
      long buildNumber,
      boolean hasEnded,
      int failuresInARow,
      Optional<Failure> lastFailure,
      long committed,
      Optional<Instant> pendingSince) {}

  /**
   * @param offset of the envelope on which it has occurred, if that is known
   */
  public record Failure(Instant at, String text, Optional<String> offset) {}

  public static LocalInstances get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** The place of one instance, which is empty until the instance publishes a report. */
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
   * For an actor of an instance. It is unique on this node, and repeats in a simulation's replay.
   */
  public String newActorName(String prefix) {
    return prefix + "-" + numbers.incrementAndGet();
  }

  /** Returns false if {@code ShardedProjection} has been initialized with this name before. */
  public boolean addSharded(String name) {
    return shardedNames.add(name);
  }

  /** For an initialization that has failed, and may be repeated. */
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
