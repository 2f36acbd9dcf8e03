package io.pekkoraft;

import io.pekkoraft.internal.core.raft.RaftMetrics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A metrics factory for tests that adds up the metrics of all peers of a group. A test enables it
 * with the setting {@code pekko-raft.monitoring.metrics}, and reads the totals with {@link
 * #countersOf}.
 */
public final class CountingMetrics implements RaftMetrics.Factory {
  private static final Map<String, Counters> GROUPS = new ConcurrentHashMap<>();

  public static final class Counters implements RaftMetrics {
    public final LongAdder proposed = new LongAdder();
    public final LongAdder applied = new LongAdder();
    public final LongAdder appended = new LongAdder();
    public final LongAdder written = new LongAdder();
    public final LongAdder read = new LongAdder();
    public final LongAdder elected = new LongAdder();

    /** The sum of the durations that {@code applied} and {@code written} have reported. */
    public final LongAdder totalNanos = new LongAdder();

    public final Set<String> slowHandlers = ConcurrentHashMap.newKeySet();

    @Override
    public void slowHandler(String kind, Class<?> type, long nanos) {
      slowHandlers.add(kind + " " + type.getSimpleName());
    }

    @Override
    public void proposed(int bytes) {
      proposed.increment();
    }

    @Override
    public void applied(int entries, long nanos) {
      applied.add(entries);
      totalNanos.add(nanos);
    }

    @Override
    public void appended(int entries, long bytes) {
      appended.add(entries);
    }

    @Override
    public void written(long nanos) {
      written.increment();
      totalNanos.add(nanos);
    }

    @Override
    public void read(ReadConsistency consistency) {
      read.increment();
    }

    @Override
    public void electionWon(long nanos) {
      elected.increment();
    }
  }

  @Override
  public RaftMetrics of(ActorSystem<?> system, String group, PeerId peer) {
    return countersOf(group);
  }

  public static Counters countersOf(String group) {
    return GROUPS.computeIfAbsent(group, name -> new Counters());
  }
}
