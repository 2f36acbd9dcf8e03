package io.pekkoraft.lock;

import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.lock.LockProtocol.Acquire;
import io.pekkoraft.lock.LockProtocol.Claims;
import io.pekkoraft.lock.LockProtocol.Expire;
import io.pekkoraft.lock.LockProtocol.GetClaims;
import io.pekkoraft.lock.LockProtocol.Release;
import io.pekkoraft.lock.LockProtocol.Renew;
import io.pekkoraft.lock.LockProtocol.Reopen;
import io.pekkoraft.lock.LockProtocol.Report;
import io.pekkoraft.lock.LockProtocol.Status;
import java.time.Duration;
import org.apache.pekko.Done;

/**
 * The replicated state machine that stores the locks of {@link Locks}. Each lock is a queue of
 * <em>claims</em>, where a claim is one caller's request for the lock, and the lock is granted to
 * the first claim in the queue. Each claim has a replicated timer (a command that the state machine
 * schedules for later) that removes it, and each renewal restarts that timer. A holder or a waiter
 * that has crashed is therefore removed after its time to live.
 *
 * <p>The command that removes the holder's claim also grants the lock to the next claim, and
 * publishes a notification of the grant to the clients that have subscribed to the group. The log
 * index of that command is the fencing token. The grant does not restart the new holder's timer.
 * The client could not use the additional time: it cannot know when the grant took place, so it
 * measures the time to live from its own last request.
 *
 * <p>After a restore from a backup, the state may be missing locks that were granted between the
 * backup and the restore, and whose holders are still working. The first command after a restore
 * therefore removes all claims, and normally starts a <em>waiting period</em> as long as the
 * maximum time to live, in which no lock is granted. A recovery from a lost quorum also counts as a
 * restore (see {@link CommandContext#restoredAt()}).
 *
 * <p>A standby is a copy of the cluster that is kept up to date from the continuous backup. An
 * unforced failover to a standby ({@code backup promote} without {@code --force}) normally does not
 * count as a restore. The claims and their timers continue in that case, and so does an unfinished
 * waiting period from an earlier restore.
 */
final class LockMachine extends StateMachine<LockTable> {
  /** The maximum number of claims that may wait behind the first claim of a lock. */
  static final int MAX_WAITERS = 1000;

  private static final String REOPEN_TIMER = "reopen";

  @Override
  public LockTable emptyState() {
    return LockTable.EMPTY;
  }

  @Override
  public boolean issuesFencingTokens() {
    return true;
  }

  @Override
  public CommandHandler<LockTable> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Acquire.class, this::onAcquire)
        .onCommand(Renew.class, this::onRenew)
        .onCommand(
            Release.class, (context, table, it) -> end(context, table, it.lock(), it.claim()))
        .onCommand(Expire.class, (context, table, it) -> end(context, table, it.lock(), it.claim()))
        .onCommand(Reopen.class, this::onReopen)
        .build();
  }

  @Override
  public QueryHandler<LockTable> queryHandler() {
    return newQueryHandlerBuilder().onQuery(GetClaims.class, LockMachine::onGetClaims).build();
  }

  private static Claims onGetClaims(LockTable table, GetClaims get) {
    return new Claims(table.lock(get.lock()).claims().stream().map(ClaimIds::nameOf).toList());
  }

  private Effect<Report, LockTable> onAcquire(
      CommandContext context, LockTable stored, Acquire acquire) {
    var change = new Change(context, stored);
    var lock = change.table.lock(acquire.lock());
    var claim = acquire.claim();
    if (!lock.has(claim)) {
      var isFree = change.table.open() && lock.claims().isEmpty();
      if (!isFree && !acquire.mayWait()) {
        return change.refuse(claim, Status.BUSY);
      }
      if (lock.claims().size() > MAX_WAITERS) {
        return change.refuse(claim, Status.QUEUE_FULL);
      }
      lock = lock.with(claim);
    }
    return change.keepAlive(acquire.lock(), lock, claim, acquire.timeToLive());
  }

  private Effect<Report, LockTable> onRenew(CommandContext context, LockTable stored, Renew renew) {
    var change = new Change(context, stored);
    var lock = change.table.lock(renew.lock());
    return lock.has(renew.claim())
        ? change.keepAlive(renew.lock(), lock, renew.claim(), renew.timeToLive())
        : change.refuse(renew.claim(), Status.ENDED);
  }

  private Effect<Done, LockTable> end(
      CommandContext context, LockTable stored, String name, String claim) {
    var change = new Change(context, stored);
    var lock = change.table.lock(name).without(claim);
    return change.store(name, lock, claim).thenCancelTimer(claim).thenReply(Done.done());
  }

  /**
   * Allows locks to be granted again when the waiting period after the latest restore has elapsed.
   * This command grants no lock itself. A lock is granted by a later command, for example when one
   * of its waiters renews its claim.
   */
  private Effect<Done, LockTable> onReopen(
      CommandContext context, LockTable stored, Reopen reopen) {
    var change = new Change(context, stored);
    var isLatestRestore = reopen.restoredAt() == change.table.restoredAt();
    return change
        .persist(isLatestRestore ? change.table.reopened() : change.table)
        .thenReply(Done.done());
  }

  /**
   * Builds the effect of one command. If the command is the first after a restore, the effect also
   * removes all earlier claims, and starts the waiting period in which no lock is granted.
   *
   * <p>There is no waiting period if no command has ever been applied to the stored table. The
   * reason is that {@link CommandContext#restoredAt()} also reports a restore for a newly created
   * Raft group, so every new group would otherwise have to wait before its first grant. A group
   * that is restored from a backup taken before its first command looks like a new group, and does
   * not wait either.
   */
  private final class Change {
    private final long index;
    private final boolean beginsWait;
    private final LockTable table;

    Change(CommandContext context, LockTable stored) {
      var restoredAt = context.restoredAt().value();
      this.index = context.index().value();
      var followsRestore = restoredAt != stored.restoredAt();
      this.table = followsRestore ? stored.afterRestore(restoredAt) : stored;
      this.beginsWait = followsRestore && !table.open();
    }

    Effect<Report, LockTable> keepAlive(
        String name, LockState lock, String claim, Duration timeToLive) {
      return store(name, lock, claim)
          .thenStartTimer(claim, timeToLive, new Expire(name, claim))
          .thenReply(report(grantIfDue(lock), claim));
    }

    Effect<Report, LockTable> refuse(String claim, Status status) {
      return persist(table).thenReply(new Report(claim, status, 0, index));
    }

    /**
     * Stores a lock, and grants it to its first claim if it has no holder and grants are allowed. A
     * new holder is announced in a notification, unless it is {@code sender}, which learns of the
     * grant from the reply.
     *
     * @param sender the claim that the current command concerns
     */
    Effect.Builder<LockTable> store(String name, LockState lock, String sender) {
      var next = grantIfDue(lock);
      var effect = persist(table.with(name, next));
      var hasNewHolder = next.token() != lock.token();
      return hasNewHolder && !next.isHeldBy(sender)
          ? effect.thenPublish(report(next, next.first()).withoutSecret())
          : effect;
    }

    Effect.Builder<LockTable> persist(LockTable next) {
      var effect = Effect().persist(next);
      return beginsWait
          ? effect.thenStartTimer(REOPEN_TIMER, TimeToLive.MAX, new Reopen(table.restoredAt()))
          : effect;
    }

    private LockState grantIfDue(LockState lock) {
      return table.open() && lock.awaitsGrant() ? lock.granted(index) : lock;
    }

    private Report report(LockState lock, String claim) {
      return lock.isHeldBy(claim)
          ? new Report(claim, Status.HOLDS, lock.token(), index)
          : new Report(claim, Status.WAITS, 0, index);
    }
  }
}
