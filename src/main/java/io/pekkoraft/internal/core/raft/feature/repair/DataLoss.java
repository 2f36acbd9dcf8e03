package io.pekkoraft.internal.core.raft.feature.repair;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.RaftEventLog;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Completeness;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import java.util.Optional;

/**
 * Tracks whether a peer has lost data that has not been repaired yet, and forbids the actions that
 * would be unsafe without that data. {@link FollowerRepair} performs the repair. There are two
 * kinds of loss:
 *
 * <ul>
 *   <li>An <em>incomplete</em> peer may have lost the most recent writes of its journal: terms,
 *       votes, log entries, and lease promises (promises to a leader not to vote for a limited
 *       time). Such a peer neither votes nor becomes a candidate.
 *   <li>A peer that has lost its snapshot has no state, so it applies no entries and cannot serve
 *       as the leader. If it wins an election, it only passes its log on to other peers and then
 *       gives up leadership (see {@code InterimLeader}). Its votes and acknowledgements depend only
 *       on its journal, and remain valid.
 * </ul>
 *
 * A peer with either kind of loss accepts no new reads.
 */
public final class DataLoss implements PeerFeature {
  private static final String INCOMPLETE =
      "its journal may have lost writes that it has acknowledged, so it does not vote until a"
          + " leader has repaired it. The repair needs a quorum of other voters that have lost"
          + " nothing: start them. If there are too few, see `pekko-raft recover --help`";

  private final PeerState state;
  private final RaftEventLog events;
  private final long journalLoss;
  private boolean isIncomplete;
  private boolean wasSnapshotLost;

  /**
   * Takes the initial losses from the peer's recovered state, and publishes a {@code DataLost}
   * event if the recovery has found a loss.
   */
  public DataLoss(Recovered recovered, PeerState state, RaftEventLog events) {
    this.state = state;
    this.events = events;
    this.journalLoss = recovered.journalLoss();
    this.isIncomplete = !recovered.isComplete();
    this.wasSnapshotLost = state.isSnapshotLost();
    publish();
  }

  @Override
  public boolean forbids(Action action) {
    return switch (action) {
      case VOTE, CAMPAIGN -> isIncomplete;
      case LEAD -> state.isSnapshotLost();
      case ANSWER_READS -> exists();
      case ACKNOWLEDGE, ACCEPT_COMMANDS -> false;
    };
  }

  public boolean isIncomplete() {
    return isIncomplete;
  }

  /** Returns true if the peer is incomplete or has lost its snapshot. */
  public boolean exists() {
    return isIncomplete || state.isSnapshotLost();
  }

  /**
   * Returns a text for the operator that explains which data is lost and what the repair needs, or
   * empty if no data is lost.
   */
  public Optional<String> description() {
    var lostSnapshot =
        state.lostSnapshot().map(reason -> "it needs a snapshot from a leader, because " + reason);
    return isIncomplete
        ? Optional.of(INCOMPLETE + lostSnapshot.map(text -> ". In addition, " + text).orElse(""))
        : lostSnapshot;
  }

  /**
   * Marks the peer as incomplete because it has lost acknowledged entries, although the journal did
   * not detect the loss. The mark is written to the journal, so that a restart does not hide the
   * loss.
   */
  void entriesLost() {
    isIncomplete = true;
    state.stage(new Completeness(false, journalLoss));
    publish();
  }

  /**
   * Marks the peer as complete again, after its log has been repaired. The peer may vote without
   * waiting for the mark to be durable: the journal stores its writes in order, so a later vote
   * becomes durable only after the mark.
   */
  void logRepaired() {
    isIncomplete = false;
    state.stage(new Completeness(true, journalLoss));
    publishIfRepaired();
  }

  @Override
  public void onStateChanged() {
    if (wasSnapshotLost && !state.isSnapshotLost()) {
      wasSnapshotLost = false;
      publishIfRepaired();
    }
  }

  private void publish() {
    description()
        .ifPresent(loss -> events.publish(new RaftEvent.DataLost(state.group(), state.id(), loss)));
  }

  private void publishIfRepaired() {
    if (!exists()) {
      events.publish(new RaftEvent.DataRepaired(state.group(), state.id()));
    }
  }
}
