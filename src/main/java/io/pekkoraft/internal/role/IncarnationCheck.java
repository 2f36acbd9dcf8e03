package io.pekkoraft.internal.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.LogPosition;
import io.pekkoraft.internal.protocol.PeerMessage.IncarnationMismatch;
import java.util.Optional;

/**
 * Decides whether to accept another peer's report that the group knows this peer under another
 * incarnation. The report has to be based on a newer configuration than this peer's, because this
 * peer may have been removed and added again. A report of the current leader also counts if this
 * peer's configuration is an uncommitted entry of an earlier term, which the leader may overwrite.
 */
final class IncarnationCheck {
  private final PeerState state;
  private LogIndex reportedVersion = LogIndex.ZERO;
  private Optional<LogPosition> replaceableConfiguration = Optional.empty();

  IncarnationCheck(PeerState state) {
    this.state = state;
  }

  /**
   * @param byLeader whether the report comes from the leader of the current term
   * @return whether the report is accepted
   */
  boolean accept(IncarnationMismatch message, boolean byLeader) {
    var inUse = state.membership().version();
    if (!message.heard().equals(state.incarnation())) {
      return false;
    }
    if (byLeader && mayBeReplaced(inUse)) {
      replaceableConfiguration = Optional.of(state.log().at(inUse));
      return true;
    }
    if (message.version().isAfter(inUse)) {
      reportedVersion = message.version();
      return true;
    }
    return false;
  }

  private boolean mayBeReplaced(LogIndex index) {
    return index.isAfter(state.log().committed())
        && !state.log().at(index).term().equals(state.term());
  }

  /** Whether an accepted report still applies to the configuration that this peer uses. */
  boolean isInForce() {
    return reportedVersion.isAfter(state.membership().version())
        || replaceableConfiguration.filter(this::isInUse).isPresent();
  }

  private boolean isInUse(LogPosition position) {
    return state.membership().version().equals(position.index()) && state.log().contains(position);
  }
}
