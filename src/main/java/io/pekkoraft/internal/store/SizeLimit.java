package io.pekkoraft.internal.store;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Insertion;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.SaveState;

/**
 * The largest writes. Pekko's serializers need a value in memory as a whole, and so does the
 * leader.
 */
public enum SizeLimit {
  /** The events with their keys and index entries. The group's other writes wait behind them. */
  EVENTS(32, "An atomic write", "Persist fewer or smaller events at once."),
  STATE(32, "A durable state", "Divide the entity into smaller ones."),
  /** The keys that a handler reads for one envelope, and its rows with their index entries. */
  VIEW_CHANGE(32, "The change of a view", "Change fewer rows for one envelope."),
  /** One batch must be able to delete all pieces, with 23 bytes for each. */
  SNAPSHOT(72, "A snapshot", "Divide the entity into smaller ones."),
  /** Any request between nodes. */
  REQUEST(73, "A write", "Persist less at once.");

  /** Of a persistence id or a tag in UTF-8, with its namespace. */
  public static final int MAX_NAME_BYTES = 4096;

  private final int mebibytes;
  private final String subject;
  private final String remedy;

  SizeLimit(int mebibytes, String subject, String remedy) {
    this.mebibytes = mebibytes;
    this.subject = subject;
    this.remedy = remedy;
  }

  /**
   * @throws CommandRefused if the payloads of a request alone exceed their limit
   */
  public static void check(EventRequest<?> request) {
    if (request instanceof Insertion write) {
      var limit =
          write instanceof Append || write instanceof ReplaceEvent
              ? EVENTS
              : write instanceof SaveState ? STATE : SNAPSHOT;
      limit.require(write.payloadBytes());
    }
  }

  public int bytes() {
    return mebibytes << 20;
  }

  /**
   * @throws CommandRefused if {@code size}, in bytes, exceeds this limit
   */
  public void require(long size) {
    if (size > bytes()) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          subject
              + " may have at most "
              + mebibytes
              + " MiB, but this one needs "
              + size
              + " bytes. Nothing of it was stored. "
              + remedy);
    }
  }
}
