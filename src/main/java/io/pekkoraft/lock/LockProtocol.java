package io.pekkoraft.lock;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.Query;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.Done;

/**
 * The messages of the {@link LockMachine}. A <em>claim</em> is one caller's place at a lock: it
 * waits in the queue or holds the lock. Its id is unique among all locks and clients, so a repeated
 * command does no harm. The log stores the names of these records: don't rename them.
 */
final class LockProtocol {
  private LockProtocol() {}

  /**
   * Adds a claim, or renews it if it exists.
   *
   * @param mayWait whether the claim enters the queue if the lock is not free
   */
  record Acquire(String lock, String claim, Duration timeToLive, boolean mayWait)
      implements Command<Report>, CborSerializable {}

  /** Renews a claim, but does not add it again if it has ended. */
  record Renew(String lock, String claim, Duration timeToLive)
      implements Command<Report>, CborSerializable {}

  /** Ends a claim, whether it holds or waits. */
  record Release(String lock, String claim) implements Command<Done>, CborSerializable {}

  /** Ends a claim that was not renewed. Only a timer sends it. */
  record Expire(String lock, String claim) implements Command<Done>, CborSerializable {}

  /** Ends the wait after the restore at this index. Only a timer sends it. */
  record Reopen(long restoredAt) implements Command<Done>, CborSerializable {}

  record GetClaims(String lock) implements Query<Claims>, CborSerializable {}

  /** The claims of a lock, from the oldest. */
  record Claims(List<String> ids) implements CborSerializable {}

  /**
   * The status of a claim after the command at {@code index}. It is the reply to the claim's own
   * commands, and is published when another command grants it the lock.
   *
   * @param token the fencing token if the status is {@link Status#HOLDS}, and otherwise 0
   */
  record Report(String claim, Status status, long token, long index) implements CborSerializable {}

  enum Status {
    HOLDS,
    WAITS,
    /** The claim was not added, because the lock is not free and the claim may not wait. */
    BUSY,
    /** The claim was not added, because too many wait. */
    QUEUE_FULL,
    /** The claim has expired or was released, or a restore has ended it. */
    ENDED
  }
}
