package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.peer.ApplyRetry;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateFault;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec.Encoded;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.apply.TimerChanges;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a leader may append a client's command. The paper has no such checks. They keep
 * the leader from running out of memory, and keep commands out of the log that no peer could apply.
 */
public final class CommandAdmission {
  private static final Encoded NO_COMMAND = new Encoded(Bytes.EMPTY, null);

  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final Applier<?> applier;
  private final ApplyRetry applyRetry;
  private final PeerSnapshots snapshots;
  private final StateFault stateFault;

  CommandAdmission(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      Applier<?> applier,
      ApplyRetry applyRetry,
      PeerSnapshots snapshots,
      StateFault stateFault) {
    this.context = context;
    this.state = state;
    this.persistence = persistence;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.snapshots = snapshots;
    this.stateFault = stateFault;
  }

  /**
   * Checks the conditions that do not depend on the command.
   *
   * @param successor the peer to which leadership is being transferred; empty if there is none
   * @throws RaftException if the leader cannot accept a command now
   */
  void requireAccepting(Optional<PeerId> successor) {
    successor.ifPresent(this::refuseDuringTransfer);
    if (applyRetry.failedEntry().isPresent()) {
      throw cannotApplyError();
    }
    requireOpen();
    requireCapacityForStagedBytes();
    try {
      requireCapacityInLog();
    } catch (Overloaded full) {
      // Waiting for the next snapshot is in vain if the state can't be serialized.
      throw stateFault.refusal(state.group()).map(RaftException.class::cast).orElse(full);
    }
  }

  /** The error for requests while this leader cannot apply a committed entry. */
  public Overloaded cannotApplyError() {
    var failedEntry = applyRetry.failedEntry().orElseThrow();
    return new Overloaded(
        state.id()
            + " leads, but can't apply the entry at index "
            + failedEntry.index()
            + ". Try again when it can, or when an operator has skipped the entry. The cause is: "
            + failedEntry.reason());
  }

  /** The error for the commands that were pending when the leader failed to apply an entry. */
  OutcomeUnknown applyFailedError() {
    var failedEntry = applyRetry.failedEntry().orElseThrow();
    return new OutcomeUnknown(
        state.id()
            + " can't apply the entry at index "
            + failedEntry.index()
            + ", so the result of the command is unknown. The command may take effect, unless"
            + " it is that entry and an operator skips it. The cause is: "
            + failedEntry.reason());
  }

  /** Accepts no commands during a transfer, so that the successor can catch up. */
  private void refuseDuringTransfer(PeerId successor) {
    throw new NotLeader(
        state.id() + " is transferring leadership to " + successor + ".", Optional.of(successor));
  }

  /**
   * Limits the size of the entries that wait for the leader's disk. The limit on pending commands
   * does not bound them: an entry is committed once a quorum of followers has stored it, even if
   * the leader has not. Commands therefore complete while unwritten entries accumulate.
   */
  private void requireCapacityForStagedBytes() {
    var stagedBytes = persistence.stagedBytes();
    var max = context.settings().proposals().maxPendingBytes();
    if (stagedBytes > max) {
      throw new Overloaded(
          stagedBytes
              + " bytes wait for the disk of the leader, "
              + state.id()
              + "; the limit is "
              + max
              + ". Try again later.");
    }
  }

  /**
   * Limits the size of the pending timers, which every peer keeps in memory. The size depends on
   * the serializers, so it must not decide the outcome of a command that is already in the log.
   */
  private void requireCapacityForTimers() {
    var timers = applier.runtime().timers();
    if (timers.bytes() > TimerChanges.MAX_TOTAL_BYTES) {
      throw new Overloaded(
          "The "
              + timers.size()
              + " pending timers of the group "
              + state.group()
              + " have "
              + timers.bytes()
              + " bytes; the limit is "
              + TimerChanges.MAX_TOTAL_BYTES
              + ". The group rejects all commands, including those that would cancel timers, until"
              + " timers with "
              + (timers.bytes() - TimerChanges.MAX_TOTAL_BYTES)
              + " bytes have fired and were not started again. The next timer is due in "
              + secondsUntilNext(timers)
              + " s. Queries still work, and a restart does not help. Keep large data in the state"
              + " instead of the commands of timers.");
    }
  }

  private long secondsUntilNext(TimerTable timers) {
    var now = new EntryTimestamp(state.clock().nowMillis(), context.wallMillis());
    return Stream.of(Timer.Clock.values())
        .flatMap(clock -> timers.first(clock).stream())
        .mapToLong(timer -> Math.max(0, timer.remainingMillis(now)) / 1000)
        .min()
        .orElse(0);
  }

  private void requireOpen() {
    var refusal = context.whyClosed();
    if (refusal.isPresent()) {
      throw new Overloaded(refusal.get());
    }
  }

  /** Whether the limits allow an entry that no client has requested. */
  public boolean hasCapacityInLog() {
    try {
      requireOpen();
      requireCapacityForStagedBytes();
      requireCapacityInLog();
      return true;
    } catch (Overloaded e) {
      return false;
    }
  }

  /** Limits the size of the log, which is kept in memory, in case a snapshot is slow or fails. */
  private void requireCapacityInLog() {
    snapshots.freeMemoryIfNeeded();
    if (snapshots.isLogFull()) {
      throw logFullError(
          state.log().bytes(),
          "pekko-raft.snapshots.max-log-size allows " + snapshots.maxLogBytes());
    }
    var limit = snapshots.leaderMemoryLimit();
    if (snapshots.hasReached(limit)) {
      throw logFullError(
          context.memory().usedBytes(), "its share of pekko-raft.memory-budget is " + limit);
    }
  }

  private Overloaded logFullError(long bytes, String limit) {
    var advice =
        snapshots
            .whyNotTaken()
            .map(
                reason ->
                    "The log can't be shortened, because the group's snapshots fail. The group"
                        + " rejects commands until the cause is corrected: "
                        + reason)
            .orElse("Try again after its next snapshot.");
    return new Overloaded(
        "The log of "
            + state.id()
            + " in the group "
            + state.group()
            + " has "
            + bytes
            + " bytes; "
            + limit
            + ". "
            + advice);
  }

  /**
   * Serializes a command.
   *
   * @param command null for a session request without a command
   * @throws CommandRefused when the command cannot be serialized or is too large
   * @throws Overloaded when the pending timers are too large for any further command
   */
  Encoded encode(@Nullable Command<?> command) {
    if (command == null) {
      return NO_COMMAND;
    }
    requireCapacityForTimers();
    Encoded encoded;
    try {
      // A committed command that no peer can deserialize would stop all of them.
      encoded = context.codec().encodeAndReadBack(command);
    } catch (ApplicationFailure e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "The command can't be serialized and deserialized ("
              + e.getMessage()
              + "). Make it a record that implements CborSerializable, or bind a serializer to its"
              + " class.",
          e.getCause());
    }
    var payload = encoded.bytes();
    var max =
        context.settings().proposals().maxCommandBytes()
            + (context.diskState().isPresent() ? DiskState.COMMAND_ALLOWANCE : 0);
    if (payload.size() > max) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "The command has "
              + payload.size()
              + " bytes; pekko-raft.proposals.max-command-size allows "
              + max
              + ".");
    }
    return encoded;
  }

  /**
   * Checks that the entry at {@code index} is a command that this leader cannot apply and that is
   * not being skipped yet. An entry that the leader has applied must not be skipped, because a
   * client may already have received its result.
   */
  void requireSkippable(LogIndex index) {
    if (context.diskState().isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.MALFORMED,
          "Entries of "
              + state.group()
              + " can't be skipped, because a replica that has stored an entry's changes can't undo"
              + " them. Remove the cause of the failure instead.");
    }
    var failedEntry = applyRetry.failedEntry();
    if (!failedEntry.map(FailedEntry::index).equals(Optional.of(index))) {
      throw new ChangeRefused(
          ChangeRefused.Reason.OUTDATED,
          state.id()
              + " leads and "
              + failedEntry
                  .map(entry -> "can't apply the entry at index " + entry.index())
                  .orElse("is not blocked by an entry")
              + ". Only an entry that the leader can't apply can be skipped, not the one at index "
              + index
              + ".");
    }
    if (MachineVersion.isMismatch(failedEntry.get().reason())) {
      throw new ChangeRefused(
          ChangeRefused.Reason.MALFORMED,
          "The entry at index "
              + index
              + " can't be skipped, because a client may have received its result. "
              + failedEntry.get().reason());
    }
    if (state.log().skippedBy(index).isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS,
          "The entry at index " + index + " is already being skipped.");
    }
    var kind = state.log().entry(index).kind();
    if (kind != LogEntry.Kind.COMMAND
        && kind != LogEntry.Kind.SESSION_COMMAND
        && kind != LogEntry.Kind.TIMER) {
      throw new ChangeRefused(
          ChangeRefused.Reason.MALFORMED,
          "The entry at index "
              + index
              + " can't be skipped, because it is not a command but "
              + kind
              + ".");
    }
  }
}
