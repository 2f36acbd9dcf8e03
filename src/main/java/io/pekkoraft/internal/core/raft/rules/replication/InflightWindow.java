package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Invariant;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Limits the number and the total size of the unacknowledged messages with entries that a leader
 * has sent to one follower in the state {@code REPLICATE}. Without this limit, a leader that sends
 * entries without waiting for replies could flood a slow follower. Each {@link Progress} has one
 * window. The equivalent in etcd is {@code Inflights}.
 */
final class InflightWindow {
  private final int maxMessages;
  private final long maxBytes;
  private final Deque<InFlight> inFlight = new ArrayDeque<>();
  private long bytes;

  /**
   * A message that has been sent but not acknowledged.
   *
   * @param last the index of the message's last entry
   * @param bytes the total size of the message's entries, in bytes
   */
  private record InFlight(LogIndex last, int bytes) {}

  InflightWindow(int maxMessages, long maxBytes) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
  }

  /**
   * Returns true if another message may be sent. The size of that message is not considered, so
   * sending it may exceed the byte limit.
   */
  boolean hasCapacity() {
    return inFlight.size() < maxMessages && bytes < maxBytes;
  }

  void sent(LogIndex last, int messageBytes) {
    Invariant.check(
        hasCapacity(),
        "a full window of %d messages and %d bytes must take no further message",
        inFlight.size(),
        bytes);
    Invariant.check(
        inFlight.isEmpty() || last.isAfter(inFlight.peekLast().last()),
        "the messages in flight must be in the order of the log");
    inFlight.addLast(new InFlight(last, messageBytes));
    bytes += messageBytes;
  }

  /**
   * Removes all messages whose entries end at or before {@code matched}. One acknowledgement can
   * cover several messages, because earlier acknowledgements may have been lost.
   */
  void acknowledged(LogIndex matched) {
    while (!inFlight.isEmpty() && matched.isAtLeast(inFlight.peekFirst().last())) {
      bytes -= inFlight.removeFirst().bytes();
    }
    Invariant.check(!inFlight.isEmpty() || bytes == 0, "an empty window must count no bytes");
  }

  long bytes() {
    return bytes;
  }

  void clear() {
    inFlight.clear();
    bytes = 0;
  }
}
