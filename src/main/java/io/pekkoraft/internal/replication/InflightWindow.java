package io.pekkoraft.internal.replication;

import io.pekkoraft.LogIndex;
import java.util.ArrayDeque;
import java.util.Deque;

/** The messages that were sent to one follower and not acknowledged yet. */
final class InflightWindow {
  private final int maxMessages;
  private final long maxBytes;
  private final Deque<InFlight> inFlight = new ArrayDeque<>();
  private long bytes;

  private record InFlight(LogIndex last, int bytes) {}

  InflightWindow(int maxMessages, long maxBytes) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
  }

  boolean hasRoom() {
    return inFlight.size() < maxMessages && bytes < maxBytes;
  }

  void sent(LogIndex last, int size) {
    inFlight.addLast(new InFlight(last, size));
    bytes += size;
  }

  /**
   * Removes all messages whose entries end at or before {@code matched}, because the
   * acknowledgements of earlier messages may have been lost.
   */
  void acknowledged(LogIndex matched) {
    while (!inFlight.isEmpty() && matched.isAtLeast(inFlight.peekFirst().last())) {
      bytes -= inFlight.removeFirst().bytes();
    }
  }

  void clear() {
    inFlight.clear();
    bytes = 0;
  }
}
