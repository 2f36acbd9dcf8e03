package io.pekkoraft.internal.core.raft.feature.repair;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.EntryMissing;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.SnapshotRequest;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * Gets the data that a follower has {@linkplain DataLoss lost} from its leader. The idea is that of
 * Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018), but here the
 * peer does not know which writes it has lost.
 *
 * <p>An incomplete peer may have forgotten a newer term, so its acknowledgements could let a
 * deposed leader commit. It therefore acknowledges nothing until the leader has committed a new
 * entry without it, the <em>repair barrier</em>. The quorum that stored the barrier shares a peer
 * with every other quorum, which proves:
 *
 * <ul>
 *   <li>No later leader was elected before the loss, so each committed entry that this peer has
 *       lost precedes the barrier.
 *   <li>No candidate can still win with a vote that this peer has forgotten, because that candidate
 *       lacks the barrier.
 * </ul>
 *
 * <p>The peer then catches up like any follower, and is complete when its log contains the barrier.
 * After a restart or with another leader, it asks for a new barrier.
 */
public final class FollowerRepair implements PeerFeature {
  /** The peers that can serve get this many attempts to elect a leader among themselves. */
  private static final int MAX_BLOCKED_ELECTIONS = 3;

  private final PeerContext context;
  private final PeerState state;
  private final DataLoss loss;
  private final Outbox outbox;
  private final BooleanSupplier mayBeInterimLeader;
  private final Runnable campaign;
  private int blockedElections;
  private OptionalLong requestNumber = OptionalLong.empty();
  private Optional<LogPosition> barrier = Optional.empty();

  /** The last position of the leader's log that this follower has rejected. */
  private LogPosition lastRejected = LogPosition.ORIGIN;

  /**
   * @param mayBeInterimLeader tells whether this peer could be elected, but not serve as the leader
   * @param campaign makes this peer a pre-candidate
   */
  public FollowerRepair(
      PeerContext context,
      PeerState state,
      DataLoss loss,
      Outbox outbox,
      BooleanSupplier mayBeInterimLeader,
      Runnable campaign) {
    this.context = context;
    this.state = state;
    this.loss = loss;
    this.outbox = outbox;
    this.mayBeInterimLeader = mayBeInterimLeader;
    this.campaign = campaign;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(EntryMissing.class, this::onEntryMissing);
    handlers.add(RepairReply.class, this::onRepairReply);
  }

  @Override
  public boolean forbids(Action action) {
    return action == Action.ACKNOWLEDGE && awaitsBarrier();
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AppendEntries request) {
      request(request.from());
      if (!awaitsBarrier() && !state.log().contains(request.previous())) {
        lastRejected = request.previous();
      }
    } else if (message instanceof PreVote request) {
      campaignIfBlockingElections(request);
    }
  }

  /**
   * Campaigns to become an interim leader if no election succeeds, because the other voters lack
   * entries that only this peer has.
   */
  private void campaignIfBlockingElections(PreVote request) {
    if (mayBeInterimLeader.getAsBoolean()
        && hasEntriesFor(request)
        && ++blockedElections >= MAX_BLOCKED_ELECTIONS) {
      campaign.run();
    }
  }

  /** Whether the follower must leave the leader's entries and snapshots unanswered. */
  private boolean awaitsBarrier() {
    return loss.isIncomplete() && barrier.isEmpty();
  }

  /**
   * Asks for the next step of the repair, if any. The leader's messages trigger the repetitions.
   */
  private void request(PeerId leader) {
    if (awaitsBarrier()) {
      var number = requestNumber.orElseGet(context::nextNumber);
      requestNumber = OptionalLong.of(number);
      outbox.sendNow(
          leader, new RepairRequest(state.id(), state.term(), number, state.incarnation()));
    } else if (state.needsSnapshot()) {
      outbox.sendNow(
          leader,
          new SnapshotRequest(
              state.id(), state.term(), state.log().committed(), state.incarnation()));
    }
  }

  /** Whether a voter's log is behind this one, and can catch up without a snapshot. */
  private boolean hasEntriesFor(PreVote request) {
    return state.configuration().isVoter(request.from())
        && !request.last().isAtLeastAsUpToDateAs(state.log().last())
        && request.last().isAtLeastAsUpToDateAs(state.log().base());
  }

  private void onRepairReply(RepairReply reply) {
    if (awaitsBarrier() && requestNumber.equals(OptionalLong.of(reply.number()))) {
      barrier = Optional.of(new LogPosition(reply.term(), reply.barrier()));
    }
  }

  /**
   * Checks the leader's suspicion. A follower never truncates an entry in the term in which it has
   * acknowledged it.
   */
  private void onEntryMissing(EntryMissing message) {
    var log = state.log();
    var isMissing =
        message.acknowledged().isAfter(log.lastIndex())
            || message.acknowledged().isAtLeast(lastRejected.index())
                && !log.contains(lastRejected);
    if (!loss.isIncomplete()
        && message.receiverIncarnation().equals(state.incarnation())
        && isMissing) {
      loss.entriesLost();
    }
  }

  /** Ends the repair when the log contains the barrier. */
  @Override
  public void onWriteProgress() {
    if (barrier.isPresent() && state.log().contains(barrier.get())) {
      requestNumber = OptionalLong.empty();
      barrier = Optional.empty();
      loss.logRepaired();
    }
  }
}
