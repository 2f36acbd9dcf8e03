package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import java.util.Optional;

/**
 * Decides what a peer may do with its state while that state is known to be wrong or has not been
 * verified yet. The features in the package {@code feature.digest} supply the findings.
 *
 * <p>A state is <em>quarantined</em> if it carries a {@link StateQuarantine}, if an entry in the
 * log is about to give it one, or if a replay did not reproduce it. A state is <em>unverified</em>
 * while the peer replays the entries that it had applied before a restart.
 */
public final class StateTrust {
  private final PeerState state;
  private final ApplierView applier;
  private Optional<Announcement> announcement = Optional.empty();
  private Optional<Replay> replay = Optional.empty();
  private Optional<StateQuarantine> failedReplay = Optional.empty();
  private boolean isRepairSource;
  private LogIndex answeredThrough = LogIndex.ZERO;

  private record Announcement(LogPosition entry, StateQuarantine quarantine) {}

  private record Replay(LogIndex from, LogIndex through) {}

  StateTrust(PeerState state, ApplierView applier) {
    this.state = state;
    this.applier = applier;
  }

  public Optional<StateQuarantine> quarantine() {
    Optional<StateQuarantine> established = established();
    if (established.isPresent() || announcement.isEmpty()) {
      return established;
    }
    return announcement
        .filter(it -> it.entry().index().isAfter(applier.lastApplied()))
        .filter(it -> state.log().contains(it.entry()))
        .map(Announcement::quarantine);
  }

  private Optional<StateQuarantine> established() {
    return failedReplay.isPresent() ? failedReplay : applier.runtime().differences().own();
  }

  /** Returns whether reads and subscribers may be answered from the state. */
  public boolean mayAnswer() {
    return quarantine().isEmpty()
        && (replay.isEmpty() || replay.get().from().equals(applier.lastApplied()));
  }

  /** Returns the reason why {@link #mayAnswer} is false, for the error that a client receives. */
  public String refusal() {
    return "Peer "
        + state.id()
        + " "
        + quarantine()
            .map(it -> it.description(state.group()))
            .orElse("has restarted, and is still verifying its state")
        + ".";
  }

  /**
   * Returns whether the peer may lead. An announced quarantine does not prevent that, because a
   * leader has to commit the announcing entry.
   */
  public boolean mayLead() {
    return isRepairSource || established().isEmpty();
  }

  /** Returns whether applying has stopped, because a replay gave another state. */
  public boolean hasFailedReplay() {
    return failedReplay.isPresent() && !isRepairSource;
  }

  boolean mayApply() {
    return mayApplyAfter(applier.lastApplied());
  }

  boolean mayApplyAfter(LogIndex index) {
    return replay.isEmpty()
        || replay.get().through().isAfter(index)
        || (isRepairSource && failedReplay.isPresent());
  }

  /**
   * Returns false from the start of a replay until it is accepted. A snapshot in that time would
   * discard the entries from which the former release can still rebuild the acknowledged state.
   */
  public boolean mayStore() {
    return replay.isEmpty();
  }

  /** Records that this peer, as the leader, has answered the command at {@code index}. */
  public void onAnswered(LogIndex index) {
    // A quarantine that has been announced must equal the one that is applied later.
    if (announcement.isEmpty() || quarantine().isEmpty()) {
      answeredThrough = index;
    }
  }

  public LogIndex answeredThrough() {
    return answeredThrough;
  }

  /** Stops the answers already before the peer applies the entry that quarantines its state. */
  public void announce(LogPosition entry, StateQuarantine quarantine) {
    announcement = Optional.of(new Announcement(entry, quarantine));
  }

  /** Treats the state as unverified, and applies no entry after {@code through}. */
  public void beginReplay(LogIndex through) {
    replay = Optional.of(new Replay(applier.lastApplied(), through));
  }

  public void failReplay(LogIndex foundAt) {
    failedReplay =
        replay.map(it ->
            new StateQuarantine(
                StateQuarantine.Cause.REPLAY_DIFFERS, it.from(), foundAt, LogIndex.ZERO));
  }

  /** Ends the replay, because its state was verified, chosen by an operator, or replaced. */
  public void endReplay() {
    replay = Optional.empty();
    failedReplay = Optional.empty();
  }

  /** Returns whether an operator is making this peer's state that of the group. */
  public boolean isRepairSource() {
    return isRepairSource;
  }

  public void setRepairSource(boolean isChosen) {
    isRepairSource = isChosen;
  }
}
