package io.pekkoraft.internal.raft.rules.apply;

import io.pekkoraft.LogIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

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
  private final NavigableMap<LogIndex, Published> buffered = new TreeMap<>();
  private long bytes;
  private long maxBytes;

  /** The last index that has published values which the buffer lacks; 0 if there is none. */
  private LogIndex lastDiscarded = LogIndex.ZERO;

  /**
   * Sets the limit for the sum of {@link Published#size}, which is 0 at first. The values of the
   * latest command are kept even if they exceed it.
   */
  public void limitTo(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds the values of the command that was applied last. */
  void add(Published published) {
    if (published.values().isEmpty()) {
      discardThrough(published.index());
      return;
    }
    buffered.put(published.index(), published);
    bytes += published.size();
    while (bytes > maxBytes && buffered.size() > 1) {
      var oldest = buffered.pollFirstEntry().getValue();
      bytes -= oldest.size();
      lastDiscarded = oldest.index();
    }
  }

  /** The index of the last applied command that has published values; 0 if there is none. */
  public LogIndex lastPublished() {
    return buffered.isEmpty() ? lastDiscarded : buffered.lastKey();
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
    bytes = 0;
    lastDiscarded = index;
  }

  /** Whether the buffer has the values of all applied commands after {@code index}. */
  public boolean isCompleteAfter(LogIndex index) {
    return index.isAtLeast(lastDiscarded);
  }

  /** The next notifications after {@code index}, with up to {@link Published#MAX_BYTES}. */
  public List<Published> after(LogIndex index) {
    var page = new ArrayList<Published>();
    var size = 0L;
    for (var published : buffered.tailMap(index, false).values()) {
      size += published.size();
      if (size > Published.MAX_BYTES) {
        break;
      }
      page.add(published);
    }
    return page;
  }
}
