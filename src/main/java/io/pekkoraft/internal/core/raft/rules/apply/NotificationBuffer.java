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
 * The latest values that a peer's commands have published, by log index. When the buffer is full,
 * the oldest values are discarded, whether or not a subscriber still needs them. So no subscriber
 * can hold the group back.
 *
 * <p>The buffer knows the last index whose values it lacks, and not merely where it begins. For
 * example, the command at index 40 publishes, 60 commands without values follow, and the peer
 * restarts from a snapshot at index 100. Its buffer is empty, but a subscriber at index 40 has
 * missed nothing. That is why a snapshot contains {@link #lastPublished}.
 */
public final class NotificationBuffer {
  private static final Comparator<Packed> BY_INDEX = Comparator.comparingLong(Packed::index);

  /** In the order of the log. Those before {@link #first} are discarded, and are null. */
  private final List<Packed> buffered = new ArrayList<>();

  private int first;
  private long bytes;
  private long maxBytes;

  /** The last index that has published values which the buffer lacks; 0 if there is none. */
  private LogIndex lastDiscarded = LogIndex.ZERO;

  private Optional<Loss> lastLoss = Optional.empty();

  /**
   * A command that took effect, but whose values can't be sent to subscribers.
   *
   * @param problem a clause that names the cause and the remedy
   */
  public record Loss(LogIndex index, String problem) {
    public String description() {
      return "The command at index "
          + index
          + " took effect, but its notification is lost, because "
          + problem;
    }
  }

  /** Records that the values of the command that was applied last are lost. */
  void lose(Loss loss) {
    discardThrough(loss.index());
    lastLoss = Optional.of(loss);
  }

  /** The last command whose values this peer could not serialize; empty if there is none. */
  public Optional<Loss> lastLoss() {
    return lastLoss;
  }

  /**
   * Sets the limit for the sum of {@link SerializedNotification#size}, which is 0 at first. The
   * values of the latest command are kept even if they exceed it.
   */
  public void limitTo(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds the values of the command that was applied last. */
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

  /** The index of the last applied command that has published values; 0 if there is none. */
  public LogIndex lastPublished() {
    return buffered.isEmpty()
        ? lastDiscarded
        : LogIndex.of(buffered.get(buffered.size() - 1).index());
  }

  /**
   * Continues after a snapshot. The buffer stays valid unless one of the commands that the peer has
   * passed over has published values.
   *
   * @param lastPublished the {@link #lastPublished} of the snapshot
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

  /** Whether the buffer has the values of all applied commands after {@code index}. */
  public boolean isCompleteAfter(LogIndex index) {
    return index.isAtLeast(lastDiscarded);
  }

  /**
   * The next notifications after {@code index}, with up to {@link
   * SerializedNotification#MAX_BYTES}.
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
   * A {@link SerializedNotification} as two objects instead of six. The garbage collector copies
   * each object of the buffer several times, because it outlives the young generation.
   *
   * @param values each value after its length of four bytes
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
