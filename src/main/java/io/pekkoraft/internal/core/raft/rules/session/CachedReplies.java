package io.pekkoraft.internal.core.raft.rules.session;

import io.pekkoraft.internal.core.common.util.Bytes;

/**
 * The cached replies of one session, in a ring buffer that is indexed by sequence number (thesis
 * §6.3). The buffer begins at the lowest sequence number whose reply the client may not have
 * received yet.
 */
final class CachedReplies {
  /**
   * The approximate memory that a cached reply needs in addition to its content. This value affects
   * when sessions expire, so all peers have to use the same value and it must never change.
   */
  static final int OVERHEAD_BYTES = 64;

  private static final int INITIAL_CAPACITY = 4;

  /** The length is a power of two, so that {@link #slot} can use a bit mask. */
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

  /** The highest sequence number with a cached reply; {@code lowest() - 1} if there is none. */
  long highest() {
    return highest;
  }

  /** The size of all replies in bytes, including {@link #OVERHEAD_BYTES} for each. */
  long bytes() {
    return bytes;
  }

  /** The reply to a command; null if the command was not applied yet or its reply was discarded. */
  Bytes reply(long sequence) {
    return sequence < lowest || sequence > highest ? null : ring[slot(sequence)];
  }

  /** Stores the reply to the command that follows {@link #highest()}. */
  void add(Bytes reply) {
    if (highest + 1 - lowest == ring.length) {
      grow();
    }
    ring[slot(++highest)] = reply;
    bytes += OVERHEAD_BYTES + reply.size();
  }

  /** Replaces each reply by an empty one, which still shows that its command was applied. */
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
