package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import java.util.Optional;

/**
 * Decides whether to accept another peer's report that the group knows this peer under another
 * incarnation. An incarnation identifies one life of a peer on one disk, and the group's
 * configuration records the incarnations of its voters. A mismatch therefore normally means that
 * this peer has lost or changed its disk. The peer neither votes nor becomes a candidate while an
 * accepted report applies.
 *
 * <p>The report must be based on a newer configuration than the one that this peer uses, that is,
 * on a configuration with a higher log index. Any other report may be outdated, because this peer
 * may have been removed and added again since then.
 *
 * <p>There is one exception. If this peer's configuration is an uncommitted entry of an earlier
 * term, the current leader may overwrite that entry. A report from that leader is then accepted
 * even if it is not based on a newer configuration.
 */
final class IncarnationCheck {
  private final PeerState state;

  /**
   * The version (log index) of the newer configuration on which the accepted report is based; zero
   * if no such report was accepted.
   */
  private LogIndex reportedVersion = LogIndex.ZERO;

  /**
   * The position of the configuration entry that this peer was using when it accepted a report
   * because the current leader may overwrite that entry; empty if no report was accepted for that
   * reason.
   */
  private Optional<LogPosition> replaceableConfiguration = Optional.empty();

  IncarnationCheck(PeerState state) {
    this.state = state;
  }

  /**
   * Decides whether to accept a report of an incarnation mismatch, and records the report if it is
   * accepted.
   *
   * @param byLeader true if the report comes from the leader of the current term
   * @return true if the report is accepted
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

  /**
   * Returns whether an accepted mismatch report still applies to the configuration that this peer
   * uses now.
   */
  boolean isInForce() {
    return reportedVersion.isAfter(state.membership().version())
        || replaceableConfiguration.filter(this::isInUse).isPresent();
  }

  private boolean isInUse(LogPosition position) {
    return state.membership().version().equals(position.index()) && state.log().contains(position);
  }
}
