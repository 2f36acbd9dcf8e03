package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.ChangeRefused.Reason;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.ApplyRetry;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.LeadershipRequest;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Makes this peer's state that of the whole group, at an operator's request.
 *
 * <ol>
 *   <li>The peer becomes the leader, even if it is quarantined. If the group has a leader, the peer
 *       asks that leader for a transfer, because an election without its consent would break its
 *       lease.
 *   <li>The peer appends a {@link RepairSource} entry. Applying the entry releases this peer's
 *       state, and marks all other states as superseded.
 *   <li>The peer takes a snapshot, and replies. Each other peer requests that snapshot, also one
 *       that was down during the repair.
 * </ol>
 *
 * No state is discarded before its replacement has arrived, so an interrupted repair can be
 * repeated with any peer.
 */
public final class StateRepair implements PeerFeature {
  private static final SelfMessage CHECK = new SelfMessage.CheckStateRepair();
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final PeerContext context;
  private final Outbox outbox;
  private final ApplierView applier;
  private final ApplyRetry applyRetry;
  private final PeerSnapshots snapshots;
  private final PeerState state;
  private final StateTrust trust;
  private Optional<Attempt> attempt = Optional.empty();

  private static final class Attempt {
    final ActorRef<StatusReply<LogPosition>> replyTo;
    final long installedSnapshots;
    Optional<LogPosition> entry = Optional.empty();
    boolean isApplied;

    Attempt(ActorRef<StatusReply<LogPosition>> replyTo, long installedSnapshots) {
      this.replyTo = replyTo;
      this.installedSnapshots = installedSnapshots;
    }
  }

  public StateRepair(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      ApplierView applier,
      ApplyRetry applyRetry,
      PeerSnapshots snapshots,
      StateTrust trust) {
    this.context = context;
    this.outbox = outbox;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.snapshots = snapshots;
    this.state = state;
    this.trust = trust;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(ClientMessage.RepairState.class, this::onRequest);
    handlers.add(SelfMessage.CheckStateRepair.class, _ -> attempt.ifPresent(this::onTimeout));
  }

  private void onRequest(ClientMessage.RepairState request) {
    Optional<ChangeRefused> refusal = refusal();
    if (refusal.isPresent()) {
      request.replyTo().tell(StatusReply.error(refusal.get()));
      return;
    }
    attempt = Optional.of(new Attempt(request.replyTo(), snapshots.installedCount()));
    trust.setRepairSource(true);
    state.cancelSnapshotRequest();
    context.timers().startSingleTimer(CHECK, CHECK, TIMEOUT);
    context.actor().getSelf().tell(new SelfMessage.ContinueApplying());
  }

  private Optional<ChangeRefused> refusal() {
    if (attempt.isPresent()) {
      return refusal(Reason.IN_PROGRESS, "is already repairing the group. Wait for the result.");
    } else if (context.isWriteThrough()) {
      return refusal(
          Reason.FAILED,
          "belongs to the event store, whose replicas the scrub compares and repairs.");
    } else if (!state.configuration().isVoter(state.id()) || state.hasIncarnationMismatch()) {
      return refusal(
          Reason.NO_SUCH_PEER, "is not a voter, so it cannot lead the repair. Choose a voter.");
    } else if (state.isSnapshotLost() || applyRetry.failedEntry().isPresent()) {
      return refusal(
          Reason.NOT_READY, "has lost its state or cannot apply its log. Choose another peer.");
    } else if (applier.runtime().formatVersion() < FormatVersions.OF_0_5_0) {
      return refusal(
          Reason.NOT_READY,
          "has not applied an entry of format version 10. Run `pekko-raft ctl upgrade finalize` if"
              + " you have not, and try again when the peer has caught up.");
    }
    return Optional.empty();
  }

  private Optional<ChangeRefused> refusal(Reason reason, String text) {
    return Optional.of(new ChangeRefused(reason, state.id() + " " + text));
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AppendEntries && trust.isRepairSource()) {
      outbox.sendNow(message.from(), new LeadershipRequest(state.id(), state.term()));
    }
  }

  /** Returns the part of the repair that runs while this peer leads. */
  public PeerFeature ofLeader(LeaderParts leader, LeaderDigests digests) {
    return new PeerFeature() {
      @Override
      public void addHandlers(Handlers handlers) {
        handlers.add(
            LeadershipRequest.class,
            request ->
                leader
                    .transfer()
                    .start(
                        Optional.of(request.from())
                            .filter(state.configuration()::isVoter)
                            .filter(_ -> attempt.isEmpty()),
                        RaftEvent.LeadershipTransferStarted.Cause.REQUESTED));
      }

      @Override
      public void onHeartbeat() {
        if (trust.isRepairSource() && !leader.transfer().isUnderWay()) {
          appendOnce(attempt.orElseThrow(), leader.replicator(), digests);
        }
      }
    };
  }

  private void appendOnce(Attempt current, Replicator replicator, LeaderDigests digests) {
    if (current.entry.filter(state.log()::contains).isEmpty()) {
      LogIndex index =
          replicator.append(new RepairSource(StateHolder.of(state)).toEntry(state.term()));
      replicator.sendNewEntriesToAll();
      digests.repairAppended(index);
      current.entry = Optional.of(state.log().at(index));
    }
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (entry.kind() == LogEntry.Kind.STATE_REPAIR
        && attempt
            .flatMap(it -> it.entry)
            .equals(Optional.of(new LogPosition(entry.term(), index)))) {
      attempt.orElseThrow().isApplied = true;
      trust.endReplay();
      trust.setRepairSource(false);
    }
  }

  @Override
  public void onStateChanged() {
    if (attempt.isPresent() && attempt.get().installedSnapshots != snapshots.installedCount()) {
      fail(
          attempt.get(),
          Reason.OUTDATED,
          "was so far behind that a leader's snapshot has replaced its state.");
    }
  }

  @Override
  public void onWriteProgress() {
    if (attempt.isPresent() && attempt.get().isApplied) {
      LogPosition entry = attempt.get().entry.orElseThrow();
      if (snapshots.includesDurably(entry.index())) {
        end(attempt.get(), StatusReply.success(entry));
      }
    }
  }

  private void onTimeout(Attempt current) {
    Optional<String> snapshotFailure = snapshots.whyNotTaken();
    if (!current.isApplied) {
      fail(
          current,
          Reason.TIMED_OUT,
          "could not lead a quorum within "
              + TIMEOUT.toSeconds()
              + " s. Either no majority of the voters is running, or its log lacks entries that"
              + " only quarantined voters have: start the other voters.");
    } else if (snapshotFailure.isPresent()) {
      fail(
          current,
          Reason.FAILED,
          "cannot take the snapshot for the other peers: " + snapshotFailure.get());
    } else {
      context.timers().startSingleTimer(CHECK, CHECK, TIMEOUT);
    }
  }

  private void fail(Attempt current, Reason reason, String cause) {
    String text = state.id() + " " + cause;
    end(
        current,
        StatusReply.error(
            current.entry.isPresent()
                ? new OutcomeUnknown(text + " The repair may have begun, so repeat it.")
                : new ChangeRefused(reason, text + " The repair has not begun.")));
  }

  private void end(Attempt current, StatusReply<LogPosition> result) {
    attempt = Optional.empty();
    trust.setRepairSource(false);
    context.timers().cancel(CHECK);
    current.replyTo.tell(result);
  }
}
