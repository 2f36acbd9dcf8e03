package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Counts, by entity type, the writes of events and durable states that the application makes
 * through this library's Pekko Persistence plugins. A call that appends events to the journal
 * counts as one write, even if it contains several events. Deletions are not counted. A write is
 * counted on the node that sends it. The failures and latencies are therefore those that the
 * application sees, and the sum over all nodes counts each write once. This class is thread-safe.
 */
public final class EntityTraffic implements Extension {
  private static final ExtensionKey<EntityTraffic> ID =
      new ExtensionKey<>(
          system -> new EntityTraffic(type -> MetricsExtension.ofEntityType(system, type)));

  /**
   * The maximum number of entity types that are counted separately. Further types are counted
   * together as {@code (other)}. The limit is needed because an application may build its
   * persistence ids in such a way that each id has its own type.
   */
  static final int MAX_TYPES = 100;

  private static final String OTHER_TYPES = "(other)";
  private static final String NO_TYPE = "(none)";

  private final Function<String, RaftMetrics.EntityType> metrics;
  private final Map<String, Counters> types = new ConcurrentHashMap<>();

  EntityTraffic(Function<String, RaftMetrics.EntityType> metrics) {
    this.metrics = metrics;
  }

  public static EntityTraffic get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Returns the counters of an entity type, and creates them if necessary.
   *
   * @param type the name of the entity type; empty for persistence ids that have no type
   */
  public Counters of(String type) {
    var name = type.isEmpty() ? NO_TYPE : type;
    var counters = types.get(name);
    return counters != null
        ? counters
        : types.computeIfAbsent(
            types.size() < MAX_TYPES ? name : OTHER_TYPES,
            admitted -> new Counters(metrics.apply(admitted)));
  }

  /** Returns the statistics since the start of the actor system, by entity type. */
  public SortedMap<String, CommandStatistics> snapshot() {
    var snapshot = new TreeMap<String, CommandStatistics>();
    types.forEach((type, counters) -> snapshot.put(type, counters.snapshot()));
    return snapshot;
  }

  /** The counters of one entity type. They are updated without locking. */
  public static final class Counters {
    private final RaftMetrics.EntityType metrics;
    private final LongAdder failures = new LongAdder();
    private final LongAdder totalNanos = new LongAdder();
    private final List<LongAdder> buckets =
        Stream.generate(LongAdder::new).limit(CommandStatistics.BUCKETS).toList();

    private Counters(RaftMetrics.EntityType metrics) {
      this.metrics = metrics;
    }

    /**
     * Counts a write that has just succeeded or failed.
     *
     * @param startNanos the value of {@link System#nanoTime} when the plugin began to handle the
     *     write
     */
    public void completed(long startNanos, boolean hasFailed) {
      record(Math.max(0, System.nanoTime() - startNanos), hasFailed);
    }

    void record(long nanos, boolean hasFailed) {
      buckets.get(CommandStatistics.bucketOf(nanos)).increment();
      totalNanos.add(nanos);
      if (hasFailed) {
        failures.increment();
      }
      metrics.completed(nanos, hasFailed);
    }

    private CommandStatistics snapshot() {
      return new CommandStatistics(
          failures.sum(), totalNanos.sum(), buckets.stream().map(LongAdder::sum).toList());
    }
  }
}
