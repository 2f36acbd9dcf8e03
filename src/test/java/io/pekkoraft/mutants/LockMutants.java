package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in the locks. */
final class LockMutants {
  private static final String TOKENS = "own: each holder has a higher token than all before it";
  private static final String EXCLUSION = "own: a holder gives up before the next grant";
  private static final String HAND_OVER = "own: the oldest live waiter gets the lock at once";
  private static final String RUNNING_JOB = "own: a lock is not handed over while its job runs";
  private static final String JOB = "LockedJob";
  private static final String MACHINE = "LockMachine";
  private static final String CLAIMANT = "Claimant";
  private static final String KNOWN_CLAIM = "KnownClaim";

  private LockMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a lock's token is the term",
            TOKENS,
            Scenario.LOCK_CHAOS,
            edit(MACHINE, "context.index().value()", "context.term().value()")),
        mutant(
            "the next holder of a lock inherits the token",
            TOKENS,
            Scenario.LOCK_CHAOS,
            edit("LockState", "isHeldBy(claim) ? 0 : token", "token")),
        mutant(
            "a waiter that leaves ends the holder's grant",
            EXCLUSION,
            Scenario.LOCK_CHAOS,
            edit("LockState", "isHeldBy(claim) ? 0 : token", "0")),
        mutant(
            "a lock's holder counts from the reply",
            EXCLUSION,
            Scenario.PAUSED_HOLDER,
            edit(CLAIMANT, "answered.sentAt()", "now()")),
        mutant(
            "a lock's holder relies on its timer instead of the clock",
            EXCLUSION,
            Scenario.PAUSED_HOLDER,
            edit("HeldLock", "clock.getAsLong() - validUntil >= 0", "false")),
        mutant(
            "a lock's holder allows for no drift",
            EXCLUSION,
            Scenario.CUT_OFF_HOLDER,
            edit("TimeToLive", "* (1 - maxClockDrift) / (1 + maxClockDrift)", "")),
        mutant(
            "a grant from the queue counts from its notification",
            EXCLUSION,
            Scenario.UNRENEWED_GRANT,
            edit(
                CLAIMANT,
                "known.notified(notified.report())",
                "known.answered(notified.report(), now())")),
        mutant(
            "a lock's renewal does not start the timer again",
            EXCLUSION,
            Scenario.LOCK_CHAOS,
            edit(
                MACHINE,
                "change.keepAlive(renew.lock(), lock, renew.claim(), renew.timeToLive())",
                "Effect().reply(change.report(lock, renew.claim()))")),
        mutant(
            "a grant is not published",
            HAND_OVER,
            Scenario.FAIR_QUEUE,
            edit(MACHINE, "hasNewHolder && !next.isHeldBy(sender)", "false")),
        mutant(
            "a cancelled waiter stays in the queue",
            HAND_OVER,
            Scenario.WITHDRAWALS,
            edit(CLAIMANT, "if (cancelled != null)", "if (false)")),
        mutant(
            "withLock keeps the lock of a job that has failed",
            HAND_OVER,
            Scenario.FINISHED_JOBS,
            edit(JOB, "mayStillRun(failure) ? lock", "failure != null ? lock")),
        mutant(
            "withLock releases the lock of a running job when its caller gives up",
            RUNNING_JOB,
            Scenario.IMPATIENT_CALLERS,
            edit(
                JOB,
                "acquired.cancel(false)",
                "{ if (!acquired.cancel(false)) acquired.thenAccept(HeldLock::release); }")),
        mutant(
            "withLock takes a timeout for the end of its job",
            RUNNING_JOB,
            Scenario.ABANDONED_JOBS,
            edit(JOB, "lock.abandon()", "lock.release()")),
        mutant(
            "a closing client releases the lock of a running job",
            RUNNING_JOB,
            Scenario.CLOSING_HOLDERS,
            edit(
                CLAIMANT,
                "() -> awaitingEndOfJob(lock)",
                "() -> { reportLoss(lock, Reason.CLOSED); return releasing(); }")),
        mutant(
            "a closing client lets the lock of a stopped job expire",
            HAND_OVER,
            Scenario.CLOSING_HOLDERS,
            edit(CLAIMANT, "() -> awaitingEndOfJob(lock)", "() -> lose(lock, Reason.CLOSED)")),
        mutant(
            "a lock's renewal waits behind new requests",
            "own: a healthy holder keeps its lock",
            Scenario.FLOOD_OF_LOCKS,
            edit(CLAIMANT, "Urgency.HOLDER", "Urgency.NEW_CLAIM")),
        mutant(
            "a grant publishes the secret of its claim",
            "own: a client cannot release the lock of another",
            Scenario.SECRET_OF_CLAIM,
            edit(MACHINE, ".withoutSecret()", "")),
        mutant(
            "a founder of a recreated group begins at term 1",
            TOKENS,
            Scenario.GROUP_AFTER_DELETION,
            edit("GroupFormation", "NewStart.of(joined.group())", "Optional.<LogIndex>empty()")));
  }
}
