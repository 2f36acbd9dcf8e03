package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Holds the values that recently applied commands have published, ordered by log index, so that
 * subscribers can fetch them from this peer. The values of one command form a
 * <em>notification</em>. When the buffer is full, the oldest notifications are discarded even if a
 * subscriber still needs them, so a slow subscriber cannot slow down the group.
 *
 * <p>To decide whether a subscriber has missed a notification, the buffer tracks the index of the
 * last notification that it does not hold. Knowing only the index at which the buffer starts would
 * not be enough. For example, the command at index 40 publishes a value, the next 60 commands
 * publish nothing, and the peer restarts from a snapshot at index 100. The buffer is then empty,
 * but a subscriber that has received index 40 has missed nothing. For this reason, a snapshot
 * stores {@link #lastPublished}.
 */
public final class NotificationBuffer {
  private static final Comparator<Packed> BY_INDEX = Comparator.comparingLong(Packed::index);

  /**
   * The buffered notifications, in log order. The elements before {@link #first} have been
   * discarded and are null.
   */
  private final List<Packed> buffered = new ArrayList<>();

  private int first;
  private long bytes;
  private long maxBytes;

  /**
   * The index of the last command that published values which are not in the buffer, or 0 if there
   * is no such command.
   */
  private LogIndex lastDiscarded = LogIndex.ZERO;

  private Optional<Loss> lastLoss = Optional.empty();

  /**
   * Describes a command that took effect, but whose published values cannot be sent to subscribers.
   *
   * @param problem the cause and the remedy, worded to follow "because" in a message
   */
  public record Loss(LogIndex index, String problem) {
    public String description() {
      return "The command at index "
          + index
          + " took effect, but its notification is lost, because "
          + problem;
    }
  }

  /**
   * Records that the values published by the most recently applied command cannot be sent to
   * subscribers. This also discards all earlier notifications, so that no subscriber can read past
   * the loss without noticing it.
   */
  void lose(Loss loss) {
    discardThrough(loss.index());
    lastLoss = Optional.of(loss);
  }

  /**
   * Returns the last command that took effect although this peer could not serialize its published
   * values or found them too large, or empty if this buffer has recorded no such command.
   */
  public Optional<Loss> lastLoss() {
    return lastLoss;
  }

  /**
   * Sets the capacity of the buffer, in bytes, as a limit on the sum of {@link
   * SerializedNotification#size}. The initial capacity is 0. The newest notification is kept even
   * if it exceeds the capacity.
   */
  public void limitTo(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Adds the values published by the most recently applied command, and discards the oldest
   * notifications if the buffer exceeds its capacity.
   */
  void add(SerializedNotification published) {

    buffered.add(Packed.of(published));
    bytes += published.size();
    while (bytes > maxBytes && first < buffered.size() - 1) {
      var oldest = buffered.set(first++, null);
      bytes -= oldest.size();
      lastDiscarded = LogIndex.of(oldest.index());
    }
    if (first > buffered.size() / 2) {
      buffered.subList(0, first).clear();
      first = 0;
    }
  }

  /**
   * Returns the index of the last applied command that published values, or 0 if there is no such
   * command.
   */
  public LogIndex lastPublished() {
    return buffered.isEmpty()
        ? lastDiscarded
        : LogIndex.of(buffered.get(buffered.size() - 1).index());
  }

  /**
   * Updates the buffer after the peer has loaded a snapshot. If the snapshot includes a command
   * that published values after this buffer's {@link #lastPublished} index, the buffer lacks that
   * notification. All buffered notifications are then discarded. Otherwise, the buffer is
   * unchanged.
   *
   * @param lastPublished the value of {@link #lastPublished} that is stored in the snapshot
   */
  void restore(LogIndex lastPublished) {
    if (lastPublished.isAfter(lastPublished())) {
      discardThrough(lastPublished);
    }
  }

  private void discardThrough(LogIndex index) {
    buffered.clear();
    first = 0;
    bytes = 0;
    lastDiscarded = index;
  }

  /**
   * Returns true if the buffer holds the published values of all applied commands after {@code
   * index}, so that a subscriber at that index has missed nothing.
   */
  public boolean isCompleteAfter(LogIndex index) {
    return index.isAtLeast(lastDiscarded);
  }

  /**
   * Returns the next buffered notifications after {@code index}, in log order, up to a total size
   * of {@link SerializedNotification#MAX_BYTES}.
   */
  public List<SerializedNotification> after(LogIndex index) {
    var page = new ArrayList<SerializedNotification>();
    var size = 0L;
    var kept = buffered.subList(first, buffered.size());
    var found = Collections.binarySearch(kept, new Packed(index.value(), 0, new byte[0]), BY_INDEX);
    for (var packed : kept.subList(found >= 0 ? found + 1 : -found - 1, kept.size())) {
      size += packed.size();
      if (size > SerializedNotification.MAX_BYTES) {
        break;
      }
      page.add(packed.unpack());
    }
    return page;
  }

  /**
   * A compact form of a {@link SerializedNotification}, which needs only two heap objects, however
   * many values it contains. The number of objects matters because buffered notifications outlive
   * the young generation, so the garbage collector copies each of their objects several times.
   *
   * @param size the {@link SerializedNotification#size} of the notification, in bytes
   * @param values the serialized values, each preceded by its length in four bytes
   */
  private record Packed(long index, long size, byte[] values) {
    static Packed of(SerializedNotification published) {
      var length = 0;
      for (var value : published.values()) {
        length += Integer.BYTES + value.size();
      }
      var out = ByteBuffer.allocate(length);
      for (var value : published.values()) {
        value.copyTo(out.putInt(value.size()));
      }
      return new Packed(published.index().value(), published.size(), out.array());
    }

    SerializedNotification unpack() {
      var unpacked = new ArrayList<Bytes>();
      var in = ByteBuffer.wrap(values);
      while (in.hasRemaining()) {
        var length = in.getInt();
        unpacked.add(new Bytes(values, in.position(), length));
        in.position(in.position() + length);
      }
      return new SerializedNotification(LogIndex.of(index), unpacked);
    }
  }
}
