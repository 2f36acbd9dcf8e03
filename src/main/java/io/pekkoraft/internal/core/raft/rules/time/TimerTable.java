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
 * The pending timers of a group's state machine. Each {@link Timer} holds a command that all peers
 * apply once its deadline has passed. The timers are ordered first by the clock on which their
 * deadline is measured ({@link Timer.Clock}) and then by the deadline. The leader uses the table to
 * find the timers that are due.
 *
 * <p>The table is immutable. A change takes logarithmic time and returns a new table that shares
 * most of its structure with the old table. A snapshot can therefore capture any number of timers
 * without copying them, and a command's changes to the timers can be undone by keeping the old
 * table.
 */
public final class TimerTable implements Iterable<Timer> {
  private static final Comparator<Timer> FIRING_ORDER =
      Comparator.comparing(Timer::clock)
          .thenComparingLong(Timer::deadlineMillis)
          .thenComparing(Timer::startedAt)
          .thenComparing(Timer::name);

  /**
   * A search key that sorts after all timers whose deadline is in elapsed time, and before all
   * timers whose deadline is a wall-clock instant.
   */
  private static final Timer BETWEEN_CLOCKS =
      new Timer("", LogIndex.ZERO, Timer.Clock.WALL, Long.MIN_VALUE, Bytes.EMPTY);

  public static final TimerTable EMPTY =
      new TimerTable(
          new TreeMap<>(ordering(Comparator.<String>naturalOrder())),
          new TreeMap<>(ordering(FIRING_ORDER)),
          0,
          0,
          TimerFailures.NONE);

  private final TreeMap<String, Timer> byName;
  private final TreeMap<Timer, Timer> byDeadline;
  private final long bytes;
  private final long digest;
  private final TimerFailures failures;

  private TimerTable(
      TreeMap<String, Timer> byName,
      TreeMap<Timer, Timer> byDeadline,
      long bytes,
      long digest,
      TimerFailures failures) {
    this.byName = byName;
    this.byDeadline = byDeadline;
    this.bytes = bytes;
    this.digest = digest;
    this.failures = failures;
  }

  private static <T> Ordering<T> ordering(Comparator<T> comparator) {
    return Ordering$.MODULE$.comparatorToOrdering(comparator);
  }

  /**
   * Returns a table that also contains {@code timer}, which replaces any pending timer of the same
   * name.
   */
  public TimerTable with(Timer timer) {
    var rest = without(timer.name());
    return new TimerTable(
        rest.byName.updated(timer.name(), timer),
        rest.byDeadline.updated(timer, timer),
        rest.bytes + timer.size(),
        rest.digest + timer.digest(),
        rest.failures);
  }

  /** Returns a table without the pending or failed timer of the given name. */
  public TimerTable without(String name) {
    return named(name)
        .map(timer ->
            new TimerTable(
                byName.removed(name),
                byDeadline.removed(timer),
                bytes - timer.size(),
                digest - timer.digest(),
                failures))
        .orElseGet(() -> with(failures.without(name)));
  }

  /** Returns a table that also records the failure of a timer that is no longer pending. */
  public TimerTable withFailure(TimerFailures.Failure failure) {
    return with(failures.with(failure));
  }

  private TimerTable with(TimerFailures changed) {
    return changed == failures ? this : new TimerTable(byName, byDeadline, bytes, digest, changed);
  }

  /** Returns the failed timers. They do not count toward the size or the digest of the table. */
  public TimerFailures failures() {
    return failures;
  }

  private Optional<Timer> named(String name) {
    var timer = byName.get(name);
    return timer.isEmpty() ? Optional.empty() : Optional.of(timer.get());
  }

  /**
   * Returns the pending timer that the log entry {@code entry} fires, or empty if that timer has
   * already fired or has been canceled or restarted.
   */
  public Optional<Timer> firedBy(TimerEntry entry) {
    return named(entry.name()).filter(timer -> timer.startedAt().equals(entry.startedAt()));
  }

  /**
   * Returns the timer with the earliest deadline on the given clock, or empty if no timer uses that
   * clock.
   */
  public Optional<Timer> first(Timer.Clock clock) {
    var timers = iteratorFromFirst(clock);
    return timers.hasNext()
        ? Optional.of(timers.next()).filter(timer -> timer.clock() == clock)
        : Optional.empty();
  }

  /**
   * Returns the timers that are due at {@code now}. The most overdue timer comes first, regardless
   * of its clock, so that the timers on one clock cannot starve the timers on the other clock.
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

  /** Returns the timers that use the given clock, in the order of their deadlines. */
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

  /**
   * Returns the total size of the names and serialized commands of all timers, in bytes. Each
   * character of a name counts as one byte.
   */
  public long bytes() {
    return bytes;
  }

  /**
   * Returns a hash of all timers, which is used to check that the peers of a group have the same
   * state. The hash is equal on peers that have the same timers, and is 0 for an empty table. This
   * method takes constant time.
   */
  public long digest() {
    return digest;
  }

  @Override
  public Iterator<Timer> iterator() {
    return CollectionConverters.asJava(byDeadline.keysIterator());
  }
}
