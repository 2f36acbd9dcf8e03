package io.pekkoraft.internal.core.raft.rules.session;

import io.pekkoraft.internal.core.common.util.Bytes;

/**
 * The cached replies of one client session, which the {@link SessionTable} returns when the client
 * retries a command that has already been applied (thesis §6.3). The replies are stored in a ring
 * buffer that is indexed by the commands' sequence numbers. The buffer starts at the lowest
 * sequence number whose reply the client may not have received yet.
 */
final class CachedReplies {
  /**
   * The approximate memory that a cached reply needs in addition to its content, in bytes. It
   * counts toward the limit on the total size of all replies, and thereby affects which sessions
   * the {@link SessionTable} expires. All peers must expire the same sessions, so this value must
   * never change.
   */
  static final int OVERHEAD_BYTES = 64;

  private static final int INITIAL_CAPACITY = 4;

  /**
   * The ring buffer of replies. Its length is a power of two, so that {@link #slot} can use a bit
   * mask.
   */
  private Bytes[] ring = new Bytes[INITIAL_CAPACITY];

  private long lowest;
  private long highest;
  private long bytes;

  CachedReplies(long lowest) {
    this.lowest = lowest;
    this.highest = lowest - 1;
  }

  /** The lowest sequence number whose reply the client may still need. */
  long lowest() {
    return lowest;
  }

  /**
   * Returns the highest sequence number with a cached reply, or {@code lowest() - 1} if no reply is
   * cached.
   */
  long highest() {
    return highest;
  }

  /** The size of all replies in bytes, including {@link #OVERHEAD_BYTES} for each. */
  long bytes() {
    return bytes;
  }

  /**
   * Returns the cached reply to the command with the given sequence number, or null if the command
   * has not been applied yet or its sequence number is below {@link #lowest()}. The reply is empty
   * if {@link #discardContents} has discarded its content.
   */
  Bytes reply(long sequence) {
    return sequence < lowest || sequence > highest ? null : ring[slot(sequence)];
  }

  /** Stores the reply to the command whose sequence number follows {@link #highest()}. */
  void add(Bytes reply) {
    if (highest + 1 - lowest == ring.length) {
      grow();
    }
    ring[slot(++highest)] = reply;
    bytes += OVERHEAD_BYTES + reply.size();
  }

  /**
   * Frees memory by replacing each cached reply with an empty reply. An empty reply still shows
   * that its command was applied, so a retry is not applied again.
   */
  void discardContents() {
    var withoutContents = (highest + 1 - lowest) * OVERHEAD_BYTES;
    for (var sequence = lowest; bytes > withoutContents; sequence++) {
      bytes -= ring[slot(sequence)].size();
      ring[slot(sequence)] = Bytes.EMPTY;
    }
  }

  void discardBelow(long newLowest) {
    while (lowest < newLowest && lowest <= highest) {
      var slot = slot(lowest++);
      bytes -= OVERHEAD_BYTES + ring[slot].size();
      ring[slot] = null;
    }
    if (lowest < newLowest) {
      lowest = newLowest;
      highest = newLowest - 1;
    }
  }

  private void grow() {
    var larger = new Bytes[ring.length * 2];
    for (var cached = lowest; cached <= highest; cached++) {
      larger[(int) (cached & (larger.length - 1))] = ring[slot(cached)];
    }
    ring = larger;
  }

  private int slot(long sequence) {
    return (int) (sequence & (ring.length - 1));
  }
}
