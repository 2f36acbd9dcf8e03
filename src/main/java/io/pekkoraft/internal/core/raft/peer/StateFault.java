package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.admin.Problem;
import java.util.Optional;

/**
 * Remembers that a peer's state could not be restored from a snapshot, because it does not survive
 * serialization. Only the application can correct that, so the status and the errors must not
 * suggest waiting.
 *
 * <p>The peer keeps serving. It discards no log entries without a verified snapshot, so its log
 * still has everything that was acknowledged, and a corrected release rebuilds the state from it.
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

  /** Records that a later state has survived, for example because a command removed the value. */
  public void clear() {
    reason = Optional.empty();
  }

  /** A snapshot that includes the faulty state's index has been verified, so it ends the fault. */
  private Optional<String> reason() {
    return reason.filter(text -> !snapshots.includes(foundAt));
  }

  /** The problem for the peer's status; empty if no fault is known. */
  public Optional<Problem> problem() {
    return reason()
        .map(
            text ->
                Problem.of(
                        Problem.Kind.STATE_NOT_SERIALIZABLE,
                        "can't take snapshots, because its state does not survive serialization: "
                            + text)
                    .withAdvice(
                        "Deploy a release that corrects the state's class. No data is lost, because"
                            + " the log keeps all commands, but the group rejects commands when"
                            + " its log is full."));
  }

  /** The error for a command for which the log has no space; empty if no fault is known. */
  public Optional<CommandRefused> refusal(String group) {
    return reason()
        .map(
            text ->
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
