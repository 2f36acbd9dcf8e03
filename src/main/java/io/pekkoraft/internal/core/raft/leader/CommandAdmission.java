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
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.ApplyRetry;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateFault;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec.Encoded;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedCommand;
import io.pekkoraft.internal.core.raft.rules.apply.TimerChanges;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a leader may append a client's command to its log. {@link LeaderCommands} calls
 * these checks, and sends the exception of a failed check to the client.
 *
 * <p>The Raft paper has no such checks. They prevent the leader from running out of memory, for
 * example when commands arrive faster than its disk can store them. They also keep commands out of
 * the log that no peer could apply, such as a command that cannot be deserialized.
 */
public final class CommandAdmission {
  private static final Encoded NO_COMMAND = new Encoded(Bytes.EMPTY, null);

  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final ApplierView applier;
  private final ApplyRetry applyRetry;
  private final PeerSnapshots snapshots;
  private final StateFault stateFault;
  private final LogReserve reserve = new LogReserve();

  CommandAdmission(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      ApplierView applier,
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
   * Checks the conditions that do not depend on the command: no leadership transfer is in progress,
   * the leader can apply its log, the group is open for writes on this node, and the limits on
   * unwritten bytes and on the log's size are not exceeded. A group is closed for writes, for
   * example, during a planned failover to another cluster; see {@link PeerContext#whyClosed}.
   *
   * @param successor the target of the current leadership transfer; empty if no transfer is in
   *     progress
   * @throws RaftException if the leader cannot accept a command now
   */
  void requireAccepting(Optional<PeerId> successor) {
    successor.ifPresent(this::refuseDuringTransfer);
    if (isBlockedByEntry()) {
      throw cannotApplyError();
    }
    requireOpen();
    requireCapacityForStagedBytes();
    try {
      requireCapacityInLog();
    } catch (Overloaded full) {
      if (hasReserve()) {
        return; // requireReserveIfLogIsFull decides, once the command's size is known.
      }
      // If the state cannot be serialized, report that fault instead of the overload. No snapshot
      // can succeed with this fault, so the client must not be advised to wait for the next
      // snapshot.
      throw stateFault.refusal(state.group()).map(RaftException.class::cast).orElse(full);
    }
  }

  /**
   * Lets a small command into a log that is full because snapshots fail; see {@link LogReserve}.
   */
  void requireReserveIfLogIsFull(int size) {
    if (!hasReserve()) {
      return;
    }
    try {
      requireCapacityInLog();
    } catch (Overloaded full) {
      if (!reserve.tryTake(size, snapshots.reserveBytes(), context.nanoTime())) {
        throw new Overloaded(
            full.getMessage()
                + ". If the state is too large, pause the writers and send a small command that"
                + " deletes much data. A reserve admits such commands.");
      }
    }
  }

  private boolean hasReserve() {
    return snapshots.whyNotTaken().isPresent()
        && stateFault.problem().isEmpty()
        && !context.isWriteThrough();
  }

  /**
   * Returns the error with which requests are rejected while this leader cannot apply a committed
   * entry.
   */
  public Overloaded cannotApplyError() {
    var failedEntry = applyRetry.failedEntry().orElseThrow();
    return new Overloaded(
        state.id()
            + " leads, but can't apply the entry at index "
            + failedEntry.index()
            + ". Try again when the leader has applied the entry, or when an operator has skipped"
            + " the entry. The cause is: "
            + failedEntry.reason());
  }

  /**
   * Returns the error for the pending commands, which were already in the log when the leader
   * failed to apply an entry. These commands may still take effect.
   */
  OutcomeUnknown applyFailedError() {
    var failedEntry = applyRetry.failedEntry().orElseThrow();
    return new OutcomeUnknown(
        state.id()
            + " can't apply the entry at index "
            + failedEntry.index()
            + ", so the result of the command is unknown. The command may take effect, unless it is"
            + " itself the failing entry and an operator skips that entry. The cause is: "
            + failedEntry.reason());
  }

  /**
   * Rejects a command during a leadership transfer, so that the transfer target can catch up with
   * the log.
   */
  private void refuseDuringTransfer(PeerId successor) {
    throw new NotLeader(
        state.id() + " is transferring leadership to " + successor + ".", Optional.of(successor));
  }

  /**
   * Rejects a command if too many bytes are waiting to be written to the leader's disk. The limit
   * on pending commands does not bound these bytes, because an entry is committed once a quorum of
   * followers has stored it, even if the leader has not. Commands can therefore complete while
   * unwritten entries accumulate on the leader.
   */
  private void requireCapacityForStagedBytes() {
    var stagedBytes = persistence.stagedBytes();
    var max = context.settings().proposals().maxPendingBytes();
    if (stagedBytes > max) {
      throw new Overloaded(
          stagedBytes
              + " bytes are waiting to be written to the disk of the leader, "
              + state.id()
              + "; the limit is "
              + max
              + ". Try again later.");
    }
  }

  /**
   * Rejects a command if the state machine's pending timers exceed their total size limit. A
   * pending timer holds a command that the state machine has scheduled for later, and every peer
   * keeps these timers in memory.
   *
   * <p>The leader checks this limit before it appends the command. If each peer checked it when
   * applying the command, the peers could reach different outcomes, because their serializers might
   * produce different sizes.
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

  /**
   * Returns whether the group is open for writes on this node and the limits on unwritten bytes and
   * on the log's size are not exceeded. The leader checks this before it appends an entry for the
   * state machine's timers, such as an entry that fires a timer.
   */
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

  /**
   * Rejects a command if the log, which is kept in memory, exceeds {@code max-log-size}, or if this
   * peer has used up its share of the memory budget. That budget limits the logs of all peers on
   * the node together. These limits can be reached when a snapshot is slow or fails.
   */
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
            .map(reason ->
                "The log can't be shortened, because the group's snapshots fail. The group"
                    + " rejects commands until the cause is corrected: "
                    + reason)
            .orElse("Try again after the peer's next snapshot has freed space in the log.");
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
   * Serializes a command unless its sender has done so, and checks that it is within the size limit
   * and, normally, that it can be deserialized.
   *
   * @param command the command; null for a request that only opens, keeps alive or closes a client
   *     session
   * @throws CommandRefused if the command cannot be serialized, or fails one of these checks
   * @throws Overloaded if the state machine's pending timers are so large that no further command
   *     is accepted, or if the disks are nearly full
   */
  Encoded encode(@Nullable Command<?> command) {
    if (command == null) {
      return NO_COMMAND;
    }
    requireCapacityForTimers();
    Encoded encoded;
    try {
      // The codec normally also deserializes the command, because a committed command that no peer
      // can deserialize would block all peers.
      encoded =
          command instanceof SerializedCommand<?> serialized
              ? serialized.readBackWith(context.codec())
              : context.codec().encodeProposal(command);
    } catch (ApplicationFailure e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          RoundTripException.messageOr(
              e.getCause(),
              "The command can't be serialized and deserialized ("
                  + e.getMessage()
                  + "). Make it a record that implements CborSerializable, or bind a serializer to"
                  + " its class."),
          e.getCause());
    }
    if (encoded.readBack() instanceof Command<?> forged && forged.onlyForTimers()) {
      throw new CommandRefused(
          CommandRefused.Reason.TIMER_COMMAND,
          "Only a timer can send " + forged.getClass().getName() + ".");
    }
    var payload = encoded.bytes();
    var max =
        context.settings().proposals().maxCommandBytes()
            + (context.isWriteThrough() ? DiskState.COMMAND_ALLOWANCE : 0);
    if (payload.size() > max) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "The command has "
              + payload.size()
              + " bytes; pekko-raft.proposals.max-command-size allows "
              + max
              + ".");
    }
    requireDiskSpace(payload.size());
    return encoded;
  }

  /**
   * Rejects a command while the quorum depends on a nearly full disk. The leader cannot tell which
   * commands delete data, so the {@link LogReserve} admits a few bytes of any command.
   */
  private void requireDiskSpace(int size) {
    var refusal = context.diskState().flatMap(DiskState::commandRefusal);
    if (refusal.isPresent()
        && !reserve.tryTake(size, snapshots.reserveBytes(), context.nanoTime())) {
      throw new Overloaded(
          "The group "
              + state.group()
              + " rejects commands, because "
              + refusal.get()
              + ". To free space, pause the writers and send a small command that deletes much"
              + " data. A reserve admits such commands.");
    }
  }

  /**
   * Returns the failed entry if the leader may skip it without an operator, because the entry would
   * start a timer with a faulty command. An entry of an earlier term does not qualify, because an
   * earlier leader may have acknowledged it.
   */
  Optional<FailedEntry> entryToReject() {
    return applyRetry
        .failedEntry()
        .filter(this::mayReject)
        .filter(it -> state.log().skippedBy(it.index()).isEmpty());
  }

  private boolean mayReject(FailedEntry failed) {
    return TimerChanges.isFaultyCommand(failed.reason())
        && state.log().entry(failed.index()).term().equals(state.term());
  }

  /**
   * Returns true if this leader cannot apply an entry, and does not skip it by itself. Such a skip
   * takes one round trip, so other requests wait for it instead of failing.
   */
  public boolean isBlockedByEntry() {
    var failed = applyRetry.failedEntry();
    return failed.isPresent() && !mayReject(failed.get());
  }

  /**
   * Checks that the entry at {@code index} may be skipped, which means that all peers continue
   * without applying it. The entry must be a command that this leader has failed to apply and that
   * is not being skipped yet. An entry that the leader has applied must not be skipped, because a
   * client may already have received its result.
   *
   * @throws ChangeRefused if the entry must not be skipped
   */
  void requireSkippable(LogIndex index) {
    if (context.isWriteThrough()) {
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
