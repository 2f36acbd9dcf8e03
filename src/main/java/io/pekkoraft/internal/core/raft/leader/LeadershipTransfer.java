package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferEnded;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferEnded.Outcome;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.internal.core.raft.peer.ApplyRetry;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.TransferReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.pattern.StatusReply;

/** Transfers leadership to another peer, one transfer at a time (thesis §3.10). */
public final class LeadershipTransfer {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Applier<?> applier;
  private final ApplyRetry applyRetry;
  private final LeaderContact leaderContact;
  private final TransferReply transferReply;
  private final Replicator replicator;
  private final TransferTargets successors;
  private Optional<PendingTransfer> currentTransfer = Optional.empty();

  /**
   * Whether this leader has sent {@code TimeoutNow} in any transfer. The receiver may still win an
   * election, even if the transfer has timed out.
   */
  private boolean timeoutNowSent;

  public LeadershipTransfer(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      Applier<?> applier,
      ApplyRetry applyRetry,
      LeaderContact leaderContact,
      TransferReply transferReply,
      Replicator replicator,
      TransferTargets successors) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.leaderContact = leaderContact;
    this.transferReply = transferReply;
    this.replicator = replicator;
    this.successors = successors;
  }

  public boolean isUnderWay() {
    return currentTransfer.isPresent();
  }

  /**
   * Whether a successor may take over: a transfer is under way, or an earlier transfer has timed
   * out after {@code TimeoutNow} was sent.
   */
  public boolean successorMayTakeOver() {
    return isUnderWay() || timeoutNowSent;
  }

  /** The successor while a transfer is under way. */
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
      } else {
        begin(to, Cause.REQUESTED).waiting.add(result -> reply(request, result));
        transferIfReady();
      }
    } catch (RaftException refusal) {
      request.replyTo().tell(StatusReply.error(refusal));
    }
  }

  /**
   * Replies at once if the transfer has ended with an error. Otherwise the reply waits for the
   * result of the successor's election.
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
   * Transfers leadership before the leader is stopped. Replies when the transfer has ended, or at
   * once if there is no successor.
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
   * Starts a transfer on the leader's own initiative, unless a transfer is under way.
   *
   * @param successor empty if there is none, and then nothing happens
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
   * Asks the successor to take over once it has the whole log. The leader also waits until it has
   * applied all entries, so that its clients receive their results. A leader that cannot apply an
   * entry does not wait for that, because its clients have already received an error.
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
        && (applier.lastApplied().equals(lastIndex) || applyRetry.failedEntry().isPresent());
  }

  /**
   * Asks the best successor to take over, if it has the whole log, so that the group does not wait
   * for an election timeout. Called when this leader steps down because it is no longer a voter.
   */
  public void sendTimeoutNowToBestSuccessor() {
    successors
        .best(voter -> true)
        .filter(best -> replicator.followers().match(best).equals(state.log().lastIndex()))
        .ifPresent(best -> outbox.sendNow(best, new TimeoutNow(state.id(), state.term())));
  }

  /** Ends a transfer that has taken longer than an election timeout. */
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
   * Records that no quorum answers. The successor may not have received {@code TimeoutNow}, so the
   * transfer is not reported as completed when this leader steps down.
   */
  public void quorumLost() {
    currentTransfer.ifPresent(PendingTransfer::quorumLost);
  }

  /** Ends the transfer, because this peer no longer leads. */
  public void abandon() {
    currentTransfer.ifPresent(
        pending -> {
          pending.leaderSteppedDown();
          publishEnded(pending, pending.timeoutNowSent ? Outcome.COMPLETED : Outcome.SUPERSEDED);
        });
  }

  private void publishEnded(PendingTransfer pending, Outcome outcome) {
    context.publish(
        new LeadershipTransferEnded(state.group(), state.id(), state.term(), pending.to, outcome));
  }

  /** A transfer that is under way, and the clients that wait for its result. */
  private static final class PendingTransfer {
    private final PeerId to;
    private final long beganAt;
    private final List<Consumer<StatusReply<PeerId>>> waiting = new ArrayList<>();
    private boolean timeoutNowSent;

    /**
     * @param beganAt when the transfer began, in nanoseconds
     */
    PendingTransfer(PeerId to, long beganAt) {
      this.to = to;
      this.beganAt = beganAt;
    }

    /**
     * @param limit the election timeout, within which the successor did not take over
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

    /** Counts {@code TimeoutNow} as not sent, because it may not have reached the successor. */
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
