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
   * that a projection maintains in the event store. The limit counts the rows that the handler
   * writes, together with their index entries. It also counts the keys that the handler reads,
   * because they are sent with the change so that the store can check that the reads are still
   * current.
   */
  VIEW_CHANGE(32, "The change of a view", "Change fewer rows for one envelope."),
  /**
   * The limit for one snapshot. Besides memory, there is a second reason for this limit. A large
   * snapshot is stored in pieces of 32 KiB, each under its own key, and a single Raft command must
   * be able to delete all these keys. Whatever the settings, a command of the event store has room
   * for at least 63 KiB of changes. The deletions for a snapshot of the maximum size fit into that
   * room: they take about 52 KiB (2,304 keys at 23 bytes each).
   */
  SNAPSHOT(72, "A snapshot", "Divide the entity into smaller ones."),
  /**
   * The limit for a request or reply of the event store that is sent between nodes. It is 1 MiB
   * above the largest other limit, which leaves room for the fields that accompany the payload.
   */
  REQUEST(73, "A write", "Persist less at once.");

  /**
   * The maximum length of a persistence id or a tag, in UTF-8 bytes. The length includes the prefix
   * that names the tenant (the namespace), such as {@code @b:} in {@code @b:Cart|1}.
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
   * Checks the total size of the payloads in an {@link Insertion} (a request that adds data to an
   * entity). Keys and index entries are not counted, so a request that passes this check may still
   * be rejected later.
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
