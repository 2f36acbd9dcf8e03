package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferEnded;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferEnded.Outcome;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.ApplyLoop;
import io.pekkoraft.internal.core.raft.peer.ApplyRetry;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.TransferReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.pattern.StatusReply;

/**
 * Transfers leadership from this leader to another voter, the <em>transfer target</em> ({@code
 * successor} in the code), one transfer at a time (thesis §3.10). A transfer is started on request,
 * or by the leader itself, for example before it stops. The group then does not have to wait for an
 * election timeout.
 *
 * <p>During a transfer, the leader accepts no commands and brings the target's log up to date. It
 * then sends {@code TimeoutNow}, which asks the target to start an election at once. The leader
 * aborts a transfer that takes longer than an election timeout.
 */
public final class LeadershipTransfer {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final ApplierView applier;
  private final ApplyRetry applyRetry;
  private final ApplyLoop applyLoop;
  private final LeaderContact leaderContact;
  private final TransferReply transferReply;
  private final Replicator replicator;
  private final TransferTargets successors;
  private Optional<PendingTransfer> currentTransfer = Optional.empty();

  /**
   * True if this leader has sent {@code TimeoutNow} in any transfer. The receiver may still win an
   * election, even if the transfer has timed out.
   */
  private boolean timeoutNowSent;

  public LeadershipTransfer(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      ApplierView applier,
      ApplyRetry applyRetry,
      ApplyLoop applyLoop,
      LeaderContact leaderContact,
      TransferReply transferReply,
      Replicator replicator,
      TransferTargets successors) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.applyLoop = applyLoop;
    this.leaderContact = leaderContact;
    this.transferReply = transferReply;
    this.replicator = replicator;
    this.successors = successors;
  }

  public boolean isUnderWay() {
    return currentTransfer.isPresent();
  }

  /**
   * Returns whether a transfer target may become the leader at any moment, because a transfer is in
   * progress or an earlier transfer timed out after {@code TimeoutNow} was sent.
   */
  public boolean successorMayTakeOver() {
    return isUnderWay() || timeoutNowSent;
  }

  /** Returns the target of the current transfer, or empty if no transfer is in progress. */
  public Optional<PeerId> successor() {
    return currentTransfer.map(pending -> pending.to);
  }

  public void request(TransferLeadership request) {
    try {
      if (currentTransfer.isPresent()) {
        throw new ChangeRefused(
            ChangeRefused.Reason.IN_PROGRESS,
            state.id()
                + " is already transferring leadership to "
                + currentTransfer.get().to
                + ". Try again shortly.");
      }
      var to = request.to().or(() -> successors.best(voter -> true)).orElseThrow(this::noSuccessor);
      if (to.equals(state.id())) {
        request.replyTo().tell(StatusReply.success(to));
      } else if (!state.configuration().isVoter(to)) {
        throw new ChangeRefused(
            ChangeRefused.Reason.NO_SUCH_PEER,
            to
                + " is not a voter of group "
                + state.group()
                + ". The voters are "
                + state.configuration().voters()
                + ".");
      } else if (replicator.followers().isPaused(to)) {
        throw new ChangeRefused(
            ChangeRefused.Reason.NOT_READY,
            to + " has a full disk, so it cannot lead. Enlarge that disk first.");
      } else if (successors.whyUnfit(to).isPresent()) {
        throw new ChangeRefused(
            ChangeRefused.Reason.NOT_READY, to + " cannot lead. " + successors.whyUnfit(to).get());
      } else if (replicator.catchUp().isRefilling(to)) {
        throw new ChangeRefused(
            ChangeRefused.Reason.NOT_READY,
            to + " has lost its state, so it cannot lead. Try again when it is repaired.");
      } else if (successors.hasBacklog(to) && !applyLoop.hasBacklog()) {
        throw new ChangeRefused(
            ChangeRefused.Reason.NOT_READY,
            to
                + " is behind in applying its log, so it could not answer commands. Try again when"
                + " it has caught up.");
      } else {
        begin(to, Cause.REQUESTED).waiting.add(result -> reply(request, result));
        transferIfReady();
      }
    } catch (RaftException refusal) {
      request.replyTo().tell(StatusReply.error(refusal));
    }
  }

  /**
   * Replies to a transfer request. An error is sent at once. A successful {@code result} only means
   * that this leader has sent {@code TimeoutNow} and has then stepped down, so the reply waits for
   * the result of the election.
   */
  private void reply(TransferLeadership request, StatusReply<PeerId> result) {
    if (result.isSuccess()) {
      transferReply.awaitElection(result.getValue(), request.replyTo());
    } else {
      request.replyTo().tell(result);
    }
  }

  private PendingTransfer begin(PeerId to, Cause cause) {
    var pending = new PendingTransfer(to, leaderContact.clock().now());
    currentTransfer = Optional.of(pending);
    context.publish(
        new LeadershipTransferStarted(state.group(), state.id(), state.term(), to, cause));
    replicator.sendNewEntriesToAll();
    return pending;
  }

  /**
   * Transfers leadership before the leader is stopped. Replies when the transfer has completed or
   * failed, or at once if there is no transfer target.
   */
  public void prepareToStop(PrepareToStop request) {
    if (currentTransfer.isEmpty()) {
      successors
          .best(voter -> !request.leaving().contains(voter))
          .ifPresent(to -> begin(to, Cause.STOPPING));
    }
    currentTransfer.ifPresentOrElse(
        pending -> pending.waiting.add(result -> request.replyTo().tell(Done.done())),
        () -> request.replyTo().tell(Done.done()));
    transferIfReady();
  }

  /**
   * Starts a transfer on the leader's own initiative, unless a transfer is already in progress.
   *
   * @param successor the transfer target. If empty, no transfer is started
   */
  public void start(Optional<PeerId> successor, Cause cause) {
    if (currentTransfer.isEmpty() && successor.isPresent()) {
      begin(successor.get(), cause);
      transferIfReady();
    }
  }

  private ChangeRefused noSuccessor() {
    return new ChangeRefused(
        ChangeRefused.Reason.NO_SUCH_PEER,
        "Group " + state.group() + " has no other voter that could lead. Add one first.");
  }

  /**
   * Sends {@code TimeoutNow} to the transfer target once the target has the whole log. The leader
   * also waits until it has applied all entries, so that its clients receive their results. A
   * leader that cannot apply an entry waits only for the target, because its clients have already
   * received an error. So does a leader with an apply backlog, which would outlast the transfer.
   */
  public void transferIfReady() {
    var pending = currentTransfer.orElse(null);
    if (pending != null && !pending.timeoutNowSent && isReady(pending.to)) {
      outbox.sendNow(pending.to, new TimeoutNow(state.id(), state.term()));
      pending.timeoutNowSent = true;
      timeoutNowSent = true;
    }
  }

  private boolean isReady(PeerId successor) {
    var lastIndex = state.log().lastIndex();
    return state.configuration().isVoter(successor)
        && replicator.followers().match(successor).equals(lastIndex)
        && (applier.lastApplied().equals(lastIndex)
            || applyRetry.failedEntry().isPresent()
            || applyLoop.hasBacklog());
  }

  /**
   * Sends {@code TimeoutNow} to the best transfer target if that peer has the whole log, so that
   * the group does not wait for an election timeout. Called when this leader steps down because it
   * is no longer a voter.
   */
  public void sendTimeoutNowToBestSuccessor() {
    successors
        .best(voter -> true)
        .filter(best -> replicator.followers().match(best).equals(state.log().lastIndex()))
        .ifPresent(best -> outbox.sendNow(best, new TimeoutNow(state.id(), state.term())));
  }

  /** Aborts the current transfer if it has taken longer than the maximum election timeout. */
  public void giveUpIfTimedOut() {
    var limit = leaderContact.electionTimeout().max();
    var pending = currentTransfer.orElse(null);
    if (pending != null && leaderContact.clock().now() - pending.beganAt > limit.toNanos()) {
      currentTransfer = Optional.empty();
      pending.timedOut(limit);
      publishEnded(pending, Outcome.TIMED_OUT);
    }
  }

  /**
   * Records that the leader has lost contact with its quorum. The transfer target may not have
   * received {@code TimeoutNow}, so the transfer is not reported as completed when this leader
   * steps down.
   */
  public void quorumLost() {
    currentTransfer.ifPresent(PendingTransfer::quorumLost);
  }

  /**
   * Reports the outcome of the current transfer, because this peer no longer leads. The outcome is
   * {@code COMPLETED} if {@code TimeoutNow} was sent in this transfer and {@link #quorumLost} has
   * not been called since. Otherwise it is {@code SUPERSEDED}, which normally means that the peer
   * lost its leadership for a reason other than the transfer.
   */
  public void abandon() {
    currentTransfer.ifPresent(pending -> {
      pending.leaderSteppedDown();
      publishEnded(pending, pending.timeoutNowSent ? Outcome.COMPLETED : Outcome.SUPERSEDED);
    });
  }

  private void publishEnded(PendingTransfer pending, Outcome outcome) {
    context.publish(
        new LeadershipTransferEnded(state.group(), state.id(), state.term(), pending.to, outcome));
  }

  /** A transfer that is in progress, and the callbacks of the clients that wait for its result. */
  private static final class PendingTransfer {
    private final PeerId to;
    private final long beganAt;
    private final List<Consumer<StatusReply<PeerId>>> waiting = new ArrayList<>();
    private boolean timeoutNowSent;

    /**
     * Creates a transfer to the peer {@code to}.
     *
     * @param beganAt the time at which the transfer started, in nanoseconds
     */
    PendingTransfer(PeerId to, long beganAt) {
      this.to = to;
      this.beganAt = beganAt;
    }

    /**
     * Passes an error to the waiting callbacks because the transfer has timed out. If {@code
     * TimeoutNow} was sent, the error is {@code OutcomeUnknown}, because the target may still take
     * over.
     *
     * @param limit the election timeout within which the target did not take over
     */
    void timedOut(Duration limit) {
      var failure =
          to + " did not take over within an election timeout (" + limit.toMillis() + " ms)";
      end(
          StatusReply.error(
              timeoutNowSent
                  ? new OutcomeUnknown(
                      failure
                          + ", but may still do so. Check which peer leads before you repeat the"
                          + " transfer.")
                  : new ChangeRefused(
                      ChangeRefused.Reason.TIMED_OUT,
                      failure
                          + ". The leader is unchanged. Check that the peer runs, and try"
                          + " again.")));
    }

    /**
     * Treats {@code TimeoutNow} as not sent, because the message may not have reached the transfer
     * target.
     */
    void quorumLost() {
      timeoutNowSent = false;
    }

    void leaderSteppedDown() {
      end(
          timeoutNowSent
              ? StatusReply.success(to)
              : StatusReply.error(
                  new OutcomeUnknown(
                      "The leader stepped down without knowing whether "
                          + to
                          + " takes over. Check which peer leads before you repeat the"
                          + " transfer.")));
    }

    private void end(StatusReply<PeerId> result) {
      waiting.forEach(callback -> callback.accept(result));
    }
  }
}
