package io.pekkoraft.internal.store;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Insertion;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.SaveState;

/**
 * The maximum sizes of the different kinds of writes to the event store. The limits exist because
 * Pekko's serializers and the leader's node must each hold a complete value in memory.
 */
public enum SizeLimit {
  /**
   * The limit for one atomic write of events, including their keys and index entries. The other
   * writes of the Raft group that stores the entity have to wait while such a write is replicated.
   */
  EVENTS(32, "An atomic write", "Persist fewer or smaller events at once."),
  STATE(32, "A durable state", "Divide the entity into smaller ones."),
  /**
   * The limit for the change that a view's handler makes for one envelope. A view is a read model
   * that a projection maintains in the event store. The limit counts the keys that the handler
   * reads, and the rows that the handler writes together with their index entries.
   */
  VIEW_CHANGE(32, "The change of a view", "Change fewer rows for one envelope."),
  /**
   * The limit for one snapshot. A large snapshot is stored in pieces, each under its own key. The
   * size is limited because the deletions of all these keys, at 23 bytes each, must fit into a
   * single Raft command.
   */
  SNAPSHOT(72, "A snapshot", "Divide the entity into smaller ones."),
  /** The limit for any request or reply that is sent between nodes. */
  REQUEST(73, "A write", "Persist less at once.");

  /**
   * The maximum length of a persistence id or a tag, in UTF-8 bytes and including its namespace.
   */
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
   * Checks the total size of the payloads in a request that adds data. Keys and index entries are
   * not counted, so a request that passes this check may still be rejected later.
   *
   * @throws CommandRefused if the payloads alone exceed the limit for this kind of request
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
   * Checks a size against this limit.
   *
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
