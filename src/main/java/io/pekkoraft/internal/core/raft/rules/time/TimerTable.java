package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import scala.collection.immutable.TreeMap;
import scala.jdk.javaapi.CollectionConverters;
import scala.math.Ordering;
import scala.math.Ordering$;

/**
 * The pending timers of a group, ordered by their clock and then by their deadline. Immutable: a
 * change takes logarithmic time, and shares the rest with the former table. So a snapshot captures
 * any number of timers at once, and a refused effect leaves no trace.
 */
public final class TimerTable implements Iterable<Timer> {
  private static final Comparator<Timer> FIRING_ORDER =
      Comparator.comparing(Timer::clock)
          .thenComparingLong(Timer::deadlineMillis)
          .thenComparing(Timer::startedAt)
          .thenComparing(Timer::name);

  /**
   * A search key that lies after all timers with a delay, and before all timers with an instant.
   */
  private static final Timer BETWEEN_CLOCKS =
      new Timer("", LogIndex.ZERO, Timer.Clock.WALL, Long.MIN_VALUE, Bytes.EMPTY);

  public static final TimerTable EMPTY =
      new TimerTable(
          new TreeMap<>(ordering(Comparator.<String>naturalOrder())),
          new TreeMap<>(ordering(FIRING_ORDER)),
          0,
          0);

  private final TreeMap<String, Timer> byName;
  private final TreeMap<Timer, Timer> byDeadline;
  private final long bytes;
  private final long digest;

  private TimerTable(
      TreeMap<String, Timer> byName, TreeMap<Timer, Timer> byDeadline, long bytes, long digest) {
    this.byName = byName;
    this.byDeadline = byDeadline;
    this.bytes = bytes;
    this.digest = digest;
  }

  private static <T> Ordering<T> ordering(Comparator<T> comparator) {
    return Ordering$.MODULE$.comparatorToOrdering(comparator);
  }

  /** Adds a timer, in place of a pending one of the same name. */
  public TimerTable with(Timer timer) {
    var rest = without(timer.name());
    return new TimerTable(
        rest.byName.updated(timer.name(), timer),
        rest.byDeadline.updated(timer, timer),
        rest.bytes + timer.size(),
        rest.digest + timer.digest());
  }

  /** Removes the timer of this name, if there is one. */
  public TimerTable without(String name) {
    return named(name)
        .map(
            timer ->
                new TimerTable(
                    byName.removed(name),
                    byDeadline.removed(timer),
                    bytes - timer.size(),
                    digest - timer.digest()))
        .orElse(this);
  }

  private Optional<Timer> named(String name) {
    var timer = byName.get(name);
    return timer.isEmpty() ? Optional.empty() : Optional.of(timer.get());
  }

  /** The timer that this entry fires; empty if it has fired, or was cancelled or restarted. */
  public Optional<Timer> firedBy(TimerEntry entry) {
    return named(entry.name()).filter(timer -> timer.startedAt().equals(entry.startedAt()));
  }

  /** The timer with the earliest deadline on this clock; empty if no timer uses the clock. */
  public Optional<Timer> first(Timer.Clock clock) {
    var timers = iteratorFromFirst(clock);
    return timers.hasNext()
        ? Optional.of(timers.next()).filter(timer -> timer.clock() == clock)
        : Optional.empty();
  }

  /**
   * Returns the timers that are due. The timer whose deadline has passed longest ago comes first,
   * so the timers of one clock cannot hold back those of the other.
   *
   * @param max the maximum number of timers to return
   */
  public List<Timer> due(EntryTimestamp now, int max) {
    return Stream.of(Timer.Clock.values())
        .flatMap(clock -> on(clock).limit(max).takeWhile(timer -> timer.isDue(now)))
        .sorted(Comparator.comparingLong(timer -> timer.remainingMillis(now)))
        .limit(max)
        .toList();
  }

  /** The timers of one clock, in the order of their deadlines. */
  private Stream<Timer> on(Timer.Clock clock) {
    Iterable<Timer> iterable = () -> iteratorFromFirst(clock);
    return StreamSupport.stream(iterable.spliterator(), false)
        .takeWhile(timer -> timer.clock() == clock);
  }

  private Iterator<Timer> iteratorFromFirst(Timer.Clock clock) {
    return clock == Timer.Clock.WALL
        ? CollectionConverters.asJava(byDeadline.keysIteratorFrom(BETWEEN_CLOCKS))
        : iterator();
  }

  public boolean isEmpty() {
    return byName.isEmpty();
  }

  public int size() {
    return byName.size();
  }

  /** The size of all names and serialized commands. */
  public long bytes() {
    return bytes;
  }

  /** Equal on peers with the same timers, and 0 without any. It takes constant time. */
  public long digest() {
    return digest;
  }

  @Override
  public Iterator<Timer> iterator() {
    return CollectionConverters.asJava(byDeadline.keysIterator());
  }
}
