package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import java.util.Optional;

/**
 * Decides whether to accept another peer's report that the group knows this peer under another
 * incarnation.
 *
 * <p>The report must be based on a newer configuration than the one that this peer uses. An older
 * report may be outdated, because this peer may have been removed and added again since then.
 *
 * <p>There is one exception. If this peer's configuration is an uncommitted entry of an earlier
 * term, the current leader may overwrite that entry. A report of that leader is then accepted even
 * if it is not based on a newer configuration.
 */
final class IncarnationCheck {
  private final PeerState state;

  /** The version of the newer configuration on which the accepted report is based. */
  private LogIndex reportedVersion = LogIndex.ZERO;

  /** This peer's uncommitted configuration entry when it accepted a report of the leader. */
  private Optional<LogPosition> replaceableConfiguration = Optional.empty();

  IncarnationCheck(PeerState state) {
    this.state = state;
  }

  /**
   * @param byLeader whether the report comes from the leader of the current term
   * @return whether the report is accepted
   */
  boolean accept(IncarnationMismatch message, boolean byLeader) {
    var ownVersion = state.membership().version();
    if (!message.receiverIncarnation().equals(state.incarnation())) {
      return false;
    }
    if (byLeader && mayBeReplaced(ownVersion)) {
      replaceableConfiguration = Optional.of(state.log().at(ownVersion));
      return true;
    }
    if (message.version().isAfter(ownVersion)) {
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
