package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.admin.Problem;
import java.util.Optional;

/**
 * Records that a peer cannot take usable snapshots, because the state of its state machine does not
 * survive serialization: the state cannot be written, cannot be read back, or is read back as a
 * different state. Only the application can correct the cause, so the peer's status and errors must
 * not suggest waiting.
 *
 * <p>The peer keeps serving requests. It <em>verifies</em> each new snapshot by reading it back,
 * and discards log entries only after that. Its last snapshot and its log therefore still contain
 * everything that was acknowledged, and a corrected release of the application rebuilds the state
 * from them.
 */
public final class StateFault {
  private final PeerSnapshots snapshots;
  private LogIndex foundAt = LogIndex.ZERO;
  private Optional<String> reason = Optional.empty();

  StateFault(PeerSnapshots snapshots) {
    this.snapshots = snapshots;
  }

  /** Records that the state after the entry at {@code index} does not survive serialization. */
  public void found(LogIndex index, String reason) {
    this.foundAt = index;
    this.reason = Optional.of(reason);
  }

  /**
   * Clears the fault because a later state has survived serialization, for example after a command
   * removed the offending value.
   */
  public void clear() {
    reason = Optional.empty();
  }

  /**
   * Returns the reason for the fault, or empty if no fault is known. The fault no longer applies
   * once a snapshot includes the index at which it was found, because that snapshot has been
   * verified.
   */
  private Optional<String> reason() {
    return reason.filter(text -> !snapshots.includes(foundAt));
  }

  /** Returns the problem to report in the peer's status, or empty if no fault is known. */
  public Optional<Problem> problem() {
    return reason()
        .map(text ->
            Problem.of(
                    Problem.Kind.STATE_NOT_SERIALIZABLE,
                    "can't take snapshots, because its state does not survive serialization: "
                        + text)
                .withAdvice(
                    "Deploy a release that corrects the state's class. No data is lost, because"
                        + " the log keeps all commands, but the group rejects commands when"
                        + " its log is full."));
  }

  /**
   * Returns the error with which to reject a command when the log has no space for it, or empty if
   * no fault is known.
   */
  public Optional<CommandRefused> refusal(String group) {
    return reason()
        .map(text ->
            new CommandRefused(
                CommandRefused.Reason.NOT_SERIALIZABLE,
                "Group "
                    + group
                    + " has no memory left for its log, and can't take a snapshot to shorten"
                    + " it. It rejects commands until you deploy a release whose state"
                    + " survives serialization. No data is lost. The cause is: "
                    + text));
  }
}
