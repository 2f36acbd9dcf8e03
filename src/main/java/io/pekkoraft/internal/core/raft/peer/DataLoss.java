package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Completeness;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import java.util.Optional;
import java.util.function.Consumer;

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
public final class DataLoss {
  private static final String INCOMPLETE =
      "its journal may lack writes that it has acknowledged, so it does not vote. The repair needs"
          + " a quorum of other voters that have lost nothing: start them. If there are too few,"
          + " see `pekko-raft recover --help`";

  private final Consumer<PeerEvent> stage;
  private final RaftEventLog events;
  private final long journalLoss;
  private boolean isIncomplete;
  private Optional<String> lostSnapshot = Optional.empty();

  /**
   * @param stage adds an event to the peer's next write
   */
  DataLoss(Recovered recovered, Consumer<PeerEvent> stage, RaftEventLog events) {
    this.stage = stage;
    this.events = events;
    this.journalLoss = recovered.journalLoss();
    this.isIncomplete = !recovered.isComplete();
  }

  /**
   * Reports the losses that the recovery has found.
   *
   * @param snapshotFailure why the snapshot can't be loaded; empty if it is loaded or there is none
   */
  public void recovered(Optional<String> snapshotFailure) {
    lostSnapshot =
        snapshotFailure.map(reason -> "it needs a snapshot from a leader, because " + reason);
    publish();
  }

  public boolean isIncomplete() {
    return isIncomplete;
  }

  public boolean isSnapshotLost() {
    return lostSnapshot.isPresent();
  }

  /** Whether any data is lost. */
  public boolean exists() {
    return isIncomplete || isSnapshotLost();
  }

  /** Which data is lost, and what the repair needs. */
  public Optional<String> description() {
    return isIncomplete
        ? Optional.of(INCOMPLETE + lostSnapshot.map(text -> ". In addition, " + text).orElse(""))
        : lostSnapshot;
  }

  /** Records a loss that the journal has not detected, so that a restart does not hide it. */
  public void entriesLost() {
    isIncomplete = true;
    stage.accept(new Completeness(false, journalLoss));
    publish();
  }

  /** Records that the log is complete. A later vote becomes durable after this record. */
  public void logRepaired() {
    isIncomplete = false;
    stage.accept(new Completeness(true, journalLoss));
    publishIfRepaired();
  }

  void snapshotInstalled() {
    if (isSnapshotLost()) {
      lostSnapshot = Optional.empty();
      publishIfRepaired();
    }
  }

  private void publish() {
    description()
        .ifPresent(
            loss -> events.publish(new RaftEvent.DataLost(events.group(), events.peer(), loss)));
  }

  private void publishIfRepaired() {
    if (!exists()) {
      events.publish(new RaftEvent.DataRepaired(events.group(), events.peer()));
    }
  }
}
