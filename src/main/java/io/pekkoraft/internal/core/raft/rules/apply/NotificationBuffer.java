package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues.Loss;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import scala.collection.immutable.SeqOps;
import scala.collection.immutable.Vector;
import scala.collection.immutable.Vector$;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Holds the values that recently applied commands have published, ordered by log index, so that
 * subscribers can fetch them from this peer. The values of one command form a
 * <em>notification</em>. When the buffer is full, the oldest notifications are discarded even if a
 * subscriber still needs them, so a slow subscriber cannot slow down the group.
 *
 * <p>The buffer is immutable, and is a part of the {@link RuntimeState}. Snapshots therefore carry
 * it across restarts and to other peers.
 *
 * <p>A value may describe data that the application has since deleted, so even a buffer that never
 * fills up discards it after one to two periods of {@link #AGE_PERIOD_MILLIS}.
 *
 * <p>To decide whether a subscriber has missed a notification, the buffer remembers the keys of the
 * values that it has discarded, as {@link KeyRange}s. For example, a subscriber of {@code /config}
 * at index 40 can continue although the values of {@code /pods} up to index 9000 are gone.
 */
public final class NotificationBuffer {
  public static final NotificationBuffer EMPTY = startingAfter(LogIndex.ZERO);

  /**
   * The number of keys after which {@link #read} ends a page, so that a subscriber that is far
   * behind does not occupy the peer's thread for long.
   */
  static final int MAX_KEYS_PER_READ = 16_384;

  /** Merging is costly, so the ranges are merged only when there are this many. */
  private static final int MAX_RANGES = 4 * KeyRange.MAX_MERGED;

  /** Measured in the group's elapsed time, which stands still while all peers are down. */
  static final long AGE_PERIOD_MILLIS = Duration.ofDays(7).dividedBy(2).toMillis();

  private final LogIndex start;
  private final LogIndex aged;
  private final Vector<KeyRange> discarded;
  private final LogIndex lastDiscarded;
  private final Vector<PublishedValues> buffered;
  private final long bytes;
  private final Optional<Loss> lastLoss;

  /**
   * What a subscriber receives next.
   *
   * @param through the index up to which {@code notifications} has all values of the subscriber
   */
  public record Page(List<SerializedNotification> notifications, LogIndex through)
      implements Result {}

  /**
   * The subscriber's next values are missing.
   *
   * @param loss the cause, or empty if the values were discarded
   */
  public record Gap(Optional<Loss> loss) implements Result {}

  public sealed interface Result {}

  private NotificationBuffer(
      LogIndex start,
      LogIndex aged,
      Vector<KeyRange> discarded,
      LogIndex lastDiscarded,
      Vector<PublishedValues> buffered,
      long bytes,
      Optional<Loss> lastLoss) {
    this.start = start;
    this.aged = aged;
    this.discarded = discarded;
    this.lastDiscarded = lastDiscarded;
    this.buffered = buffered;
    this.bytes = bytes;
    this.lastLoss = lastLoss;
  }

  /** Returns a buffer that knows only the index of the last command that published values. */
  public static NotificationBuffer startingAfter(LogIndex lastPublished) {
    return of(lastPublished, LogIndex.ZERO, List.of(), List.of());
  }

  /** Recreates a buffer from the results of the methods that the parameters are named after. */
  public static NotificationBuffer of(
      LogIndex start, LogIndex aged, List<KeyRange> discarded, List<PublishedValues> buffered) {
    return new NotificationBuffer(
        start,
        aged,
        vectorOf(discarded),
        discarded.stream().map(KeyRange::index).reduce(start, LogIndex::max),
        vectorOf(buffered),
        buffered.stream().mapToLong(PublishedValues::size).sum(),
        Optional.empty());
  }

  private static <T> Vector<T> vectorOf(List<T> list) {
    return Vector$.MODULE$.from(CollectionConverters.asScala(list));
  }

  @SuppressWarnings("unchecked") // Java finds Vector.appended ambiguous, but not SeqOps.appended.
  private static <T> Vector<T> append(Vector<T> vector, T element) {
    SeqOps<T, ?, ?> ops = vector;
    return (Vector<T>) ops.appended(element);
  }

  /** Returns the index up to which the buffer knows neither the values nor their keys. */
  public LogIndex start() {
    return start;
  }

  /** Returns the index up to which values are discarded when the current period ends. */
  public LogIndex aged() {
    return aged;
  }

  public List<KeyRange> discarded() {
    return CollectionConverters.asJava(discarded);
  }

  public List<PublishedValues> buffered() {
    return CollectionConverters.asJava(buffered);
  }

  /** Returns the last loss among the values that were added since the buffer was recreated. */
  public Optional<Loss> lastLoss() {
    return lastLoss;
  }

  /**
   * Returns the index of the last applied command that published values, or 0 if there is no such
   * command.
   */
  public LogIndex lastPublished() {
    return buffered.isEmpty() ? lastDiscarded : buffered.last().index();
  }

  /**
   * Adds the values published by the most recently applied command, and discards the oldest
   * notifications beyond {@code maxBytes}. The newest notification is kept even if it is larger.
   */
  NotificationBuffer with(PublishedValues published, long maxBytes) {
    var loss = published.loss().isPresent() ? published.loss() : lastLoss;
    return new NotificationBuffer(
            start,
            aged,
            discarded,
            lastDiscarded,
            append(buffered, published),
            bytes + published.size(),
            loss)
        .discarding(LogIndex.ZERO, maxBytes, aged);
  }

  /** Discards the values that become too old as the group's elapsed time advances. */
  NotificationBuffer agedBetween(long fromMillis, long toMillis) {
    long periods = toMillis / AGE_PERIOD_MILLIS - fromMillis / AGE_PERIOD_MILLIS;
    return periods <= 0
        ? this
        : discarding(periods == 1 ? aged : lastPublished(), Long.MAX_VALUE, lastPublished());
  }

  private NotificationBuffer discarding(LogIndex through, long maxBytes, LogIndex nextAged) {
    var kept = buffered;
    var size = bytes;
    var ranges = discarded;
    var last = lastDiscarded;
    while ((size > maxBytes && kept.length() > 1)
        || (!kept.isEmpty() && through.isAtLeast(kept.head().index()))) {
      var oldest = kept.head();
      kept = kept.tail();
      size -= oldest.size();
      ranges = withKeysOf(oldest, ranges);
      last = oldest.index();
    }
    return new NotificationBuffer(start, nextAged, ranges, last, kept, size, lastLoss);
  }

  private static Vector<KeyRange> withKeysOf(PublishedValues values, Vector<KeyRange> known) {
    var ranges = known;
    for (var key : values.keys()) {
      ranges = withRange(KeyRange.of(key, values.index()), ranges);
    }
    for (var range : values.loss().map(Loss::keys).orElse(List.of())) {
      ranges = withRange(range, ranges);
    }
    return ranges.length() < MAX_RANGES
        ? ranges
        : vectorOf(KeyRange.merge(CollectionConverters.asJava(ranges)));
  }

  private static Vector<KeyRange> withRange(KeyRange range, Vector<KeyRange> known) {
    var repeatsLast =
        !known.isEmpty()
            && known.last().first().equals(range.first())
            && known.last().last().equals(range.last());
    return append(repeatsLast ? known.dropRight(1) : known, range);
  }

  /**
   * Returns the notifications after {@code index}, or empty if some of them have been discarded.
   */
  public Optional<List<PublishedValues>> allAfter(LogIndex index) {
    return index.isAtLeast(lastDiscarded) ? Optional.of(bufferedAfter(index)) : Optional.empty();
  }

  private List<PublishedValues> bufferedAfter(LogIndex index) {
    var low = 0;
    var high = buffered.length();
    while (low < high) {
      var middle = (low + high) >>> 1;
      if (buffered.apply(middle).index().isAfter(index)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return CollectionConverters.asJava(buffered.drop(low));
  }

  /**
   * Returns the next values of {@code keys} after the index {@code after}, in log order, up to a
   * total size of {@link SerializedNotification#MAX_BYTES}. A page ends before a loss, which the
   * next read reports.
   */
  public Result read(Keys keys, LogIndex after) {
    if (hasDiscarded(keys, after)) {
      return new Gap(Optional.empty());
    }
    var page = new ArrayList<SerializedNotification>();
    var through = after.max(lastDiscarded);
    var size = 0L;
    var examined = 0;
    for (var published : bufferedAfter(after)) {
      if (published.concerns(keys)) {
        var loss = published.lossFor(keys);
        if (loss.isPresent()) {
          return page.isEmpty() ? new Gap(loss) : new Page(page, through);
        }
        var selected = published.select(keys);
        size += selected.size();
        if (size > SerializedNotification.MAX_BYTES) {
          break;
        }
        page.add(selected);
      }
      through = published.index();
      examined += Math.max(1, published.keys().size());
      if (examined >= MAX_KEYS_PER_READ) {
        break;
      }
    }
    return new Page(page, through);
  }

  private boolean hasDiscarded(Keys keys, LogIndex after) {
    return start.isAfter(after)
        || lastDiscarded.isAfter(after)
            && discarded().stream().anyMatch(it -> it.index().isAfter(after) && it.overlaps(keys));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NotificationBuffer that
        && start.equals(that.start)
        && aged.equals(that.aged)
        && discarded.equals(that.discarded)
        && buffered.equals(that.buffered);
  }

  @Override
  public int hashCode() {
    return lastPublished().hashCode();
  }

  @Override
  public String toString() {
    return buffered.length() + " notifications through index " + lastPublished();
  }
}
