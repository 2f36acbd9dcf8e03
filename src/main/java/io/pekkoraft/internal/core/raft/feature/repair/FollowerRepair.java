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
 * Obtains from the leader the data that this follower has {@linkplain DataLoss lost}. {@link
 * LeaderRepairs} implements the leader's side. The approach follows Alagappan et al.,
 * "Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018), except that here the peer does
 * not know which writes it has lost.
 *
 * <p>A follower that has lost only its snapshot asks the leader for a new snapshot. The harder case
 * is an <em>incomplete</em> peer, which may have lost the most recent writes of its journal (the
 * storage for its term, vote and log). Such a peer may have forgotten a newer term, so its
 * acknowledgements could let a deposed leader commit entries. It therefore acknowledges nothing
 * until the leader has committed a new entry without its help. That entry is the <em>repair
 * barrier</em>. The quorum that stored the barrier shares a peer with every other quorum, which
 * proves two things:
 *
 * <ul>
 *   <li>At the time of the loss, no leader had been elected in a higher term than the barrier's
 *       term, so each committed entry that this peer has lost precedes the barrier.
 *   <li>No candidate can still win with a vote that this peer has forgotten. That candidate's log
 *       does not contain the barrier, so the peers that stored the barrier do not vote for it.
 * </ul>
 *
 * The peer then catches up like any other follower, and is complete again when its log contains the
 * barrier. If the peer restarts or the leader changes before then, the peer asks for a new barrier.
 */
public final class FollowerRepair implements PeerFeature {
  /**
   * The number of pre-vote requests from voters with an outdated log after which this peer
   * campaigns to become an interim leader; see {@link #campaignIfBlockingElections}. This peer
   * waits for that many requests, so that the peers that are able to serve clients can first try to
   * elect a leader among themselves.
   */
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

  /**
   * The {@code previous} position of the last {@code AppendEntries} that this follower has rejected
   * because its log did not contain that position.
   */
  private LogPosition lastRejected = LogPosition.ORIGIN;

  /**
   * Creates the repair feature for a follower.
   *
   * @param mayBeInterimLeader returns true if this peer could be elected now, but could not serve
   *     clients as the leader, for example because it has lost its snapshot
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
   * Starts an election if this peer appears to prevent the other voters from being elected. That
   * happens when this peer cannot serve as the leader, for example because it has lost its
   * snapshot, but has entries that the other voters are missing. Its log is then more up to date
   * than theirs, so it must not vote for them (§5.4.1). If the peer wins, it becomes an <em>interim
   * leader</em>, which only replicates its log and then gives up leadership.
   */
  private void campaignIfBlockingElections(PreVote request) {
    if (mayBeInterimLeader.getAsBoolean()
        && hasEntriesFor(request)
        && ++blockedElections >= MAX_BLOCKED_ELECTIONS) {
      campaign.run();
    }
  }

  /**
   * Returns true if the peer is incomplete and the leader has not yet confirmed a committed repair
   * barrier. Until that confirmation, the follower must not answer the leader's entries and
   * snapshots.
   */
  private boolean awaitsBarrier() {
    return loss.isIncomplete() && barrier.isEmpty();
  }

  /**
   * Asks the leader for a repair barrier or a snapshot, if the follower needs either. Called for
   * each {@code AppendEntries} from the current leader, so a lost request is repeated without a
   * timer.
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

  /**
   * Returns true if the sender of the pre-vote request is a voter whose log is behind this peer's
   * log, and that could catch up from this peer's entries without a snapshot.
   */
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
   * Checks the leader's report that this follower seems to have lost entries that it acknowledged,
   * and marks the peer as incomplete if the entries are really missing. Once a follower has
   * acknowledged an entry, it does not truncate that entry as long as its current term stays the
   * same. A missing entry must therefore have been lost.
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

  /** Completes the repair once the follower's log contains the repair barrier. */
  @Override
  public void onWriteProgress() {
    if (barrier.isPresent() && state.log().contains(barrier.get())) {
      requestNumber = OptionalLong.empty();
      barrier = Optional.empty();
      loss.logRepaired();
    }
  }
}
