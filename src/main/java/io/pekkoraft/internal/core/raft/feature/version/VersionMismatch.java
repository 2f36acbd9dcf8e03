package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Optional;

/**
 * The feature that handles a peer whose state machine does not implement the version that its log
 * requires (see {@link LeaderVersion} for versions). Such a peer cannot apply the log, so this
 * feature prevents it from serving as the leader, and supplies the explanation that is included in
 * the errors sent to clients.
 *
 * <p>If the required version is newer than the peer's state machine, the node has to be upgraded.
 * If the required version is so old that the state machine no longer implements it, the peer asks
 * its leader for a snapshot, which replaces the old commands. For example, a peer that was down for
 * a long time may restart with a release that implements only version 3, while its log still
 * contains commands of version 2.
 */
public final class VersionMismatch implements PeerFeature {
  private final PeerState state;
  private final ApplierView applier;

  /**
   * True if a snapshot from the leader might let this peer continue. Becomes false when the peer
   * requests a snapshot. Becomes true again when {@link #searchForRaise} finds a committed entry
   * that raises the group's version to at least the oldest version that this peer implements. While
   * the group still uses the old version, a snapshot helps only until the next command, which this
   * peer again cannot apply. Without this flag, the peer would therefore request a snapshot for
   * each new command.
   */
  private boolean maySnapshotHelp = true;

  /** The index through which the log has been searched for an entry that raises the version. */
  private LogIndex searchedThrough = LogIndex.ZERO;

  public VersionMismatch(PeerState state, ApplierView applier) {
    this.state = state;
    this.applier = applier;
  }

  @Override
  public boolean forbids(Action action) {
    return action == Action.LEAD
        && (applier.isOutdated() || applier.needsDroppedVersion() || state.needsSnapshot());
  }

  @Override
  public Optional<String> whyNotServing() {
    return state
        .lostSnapshot()
        .or(() -> applier.failedEntry().map(FailedEntry::reason))
        .filter(MachineVersion::isMismatch)
        .map(reason -> "Peer " + state.id() + " can't serve requests: " + reason);
  }

  @Override
  public void onStateChanged() {
    if (applier.needsDroppedVersion() && !state.needsSnapshot()) {
      searchForRaise();
      if (maySnapshotHelp) {
        maySnapshotHelp = false;
        state.requireSnapshot();
      }
    }
  }

  private void searchForRaise() {
    searchedThrough = searchedThrough.max(applier.lastApplied());
    while (state.log().committed().isAfter(searchedThrough)) {
      searchedThrough = searchedThrough.next();
      var entry = state.log().entry(searchedThrough);
      maySnapshotHelp |=
          entry.kind() == LogEntry.Kind.VERSION && entry.version() >= applier.oldestVersion();
    }
  }
}
