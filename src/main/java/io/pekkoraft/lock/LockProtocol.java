package io.pekkoraft.lock;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.Query;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.Done;

/**
 * The commands, queries and replies of the {@link LockMachine}.
 *
 * <p>A <em>claim</em> is one caller's request for a lock. It either waits in the lock's queue or
 * holds the lock. The id of a claim is unique among all locks and clients, so repeating a command
 * cannot put a claim in the queue twice.
 *
 * <p>Do not rename these records, because their class names are stored in the Raft log or sent to
 * other nodes.
 */
final class LockProtocol {
  private LockProtocol() {}

  /**
   * Adds a claim to a lock, or renews the claim if it already exists.
   *
   * @param mayWait true if the claim joins the queue when the lock is not free
   */
  record Acquire(String lock, String claim, Duration timeToLive, boolean mayWait)
      implements Command<Report>, CborSerializable {}

  /**
   * Renews a claim. Unlike {@link Acquire}, this command does not add the claim again if it has
   * been removed.
   */
  record Renew(String lock, String claim, Duration timeToLive)
      implements Command<Report>, CborSerializable {}

  /** Removes a claim, whether it holds the lock or waits for it. */
  record Release(String lock, String claim) implements Command<Done>, CborSerializable {}

  /**
   * Removes a claim that was not renewed within its time to live. Only the claim's timer sends this
   * command. The state machine starts that timer, and the Raft group replicates it.
   */
  record Expire(String lock, String claim) implements Command<Done>, CborSerializable {
    @Override
    public boolean onlyForTimers() {
      return true;
    }
  }

  /**
   * Ends the waiting period that follows a restore. No lock is granted during that period, because
   * a holder that the restored state does not know may still be working. Only a timer sends this
   * command.
   *
   * @param restoredAt the log index at which the Raft group was restored. The command does not end
   *     the waiting period of a later restore
   */
  record Reopen(long restoredAt) implements Command<Done>, CborSerializable {
    @Override
    public boolean onlyForTimers() {
      return true;
    }
  }

  record GetClaims(String lock) implements Query<Claims>, CborSerializable {}

  /** The ids of a lock's claims, oldest first. Only a peer of release 0.4.0 includes secrets. */
  record Claims(List<String> ids) implements CborSerializable {
    List<String> names() {
      return ids.stream().map(ClaimIds::nameOf).toList();
    }
  }

  /**
   * The status of a claim after the command at log index {@code index}. A report is the reply to
   * the claim's {@link Acquire} and {@link Renew} commands. It is also published to the group's
   * subscribers, as a notification, when another command grants the lock to the claim.
   *
   * @param token the fencing token if the status is {@link Status#HOLDS}, and otherwise 0
   */
  record Report(String claim, Status status, long token, long index) implements CborSerializable {
    Report withoutSecret() {
      return new Report(ClaimIds.nameOf(claim), status, token, index);
    }
  }

  enum Status {
    HOLDS,
    WAITS,
    /** The claim was not added, because the lock is not free and the claim may not wait. */
    BUSY,
    /** The claim was not added, because the lock already has the maximum number of waiters. */
    QUEUE_FULL,
    /**
     * The claim no longer exists, for example because it has expired, or because the Raft group was
     * restored or created again.
     */
    ENDED
  }
}
