package io.pekkoraft.internal.core.raft.feature.repair;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.RaftEventLog;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Completeness;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import java.util.Optional;

/**
 * The data that a peer has lost and not received again.
 *
 * <ul>
 *   <li>An <em>incomplete</em> peer may have lost terms, votes, lease promises and entries from the
 *       end of its journal. It neither votes nor becomes a candidate.
 *   <li>A peer that has lost its snapshot has no state, so it applies nothing and leads only to
 *       pass its log on. Its votes and acknowledgements depend only on its journal, and remain
 *       valid.
 * </ul>
 */
public final class DataLoss implements PeerFeature {
  private static final String INCOMPLETE =
      "its journal may lack writes that it has acknowledged, so it does not vote. The repair needs"
          + " a quorum of other voters that have lost nothing: start them. If there are too few,"
          + " see `pekko-raft recover --help`";

  private final PeerState state;
  private final RaftEventLog events;
  private final long journalLoss;
  private boolean isIncomplete;
  private boolean wasSnapshotLost;

  /** Publishes the losses that the recovery has found. */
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

  /** Whether any data is lost. */
  public boolean exists() {
    return isIncomplete || state.isSnapshotLost();
  }

  /** Which data is lost, and what the repair needs. */
  public Optional<String> description() {
    var lostSnapshot =
        state.lostSnapshot().map(reason -> "it needs a snapshot from a leader, because " + reason);
    return isIncomplete
        ? Optional.of(INCOMPLETE + lostSnapshot.map(text -> ". In addition, " + text).orElse(""))
        : lostSnapshot;
  }

  /** Records a loss that the journal has not detected, so that a restart does not hide it. */
  void entriesLost() {
    isIncomplete = true;
    state.stage(new Completeness(false, journalLoss));
    publish();
  }

  /** Records that the log is complete. A later vote becomes durable after this record. */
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
