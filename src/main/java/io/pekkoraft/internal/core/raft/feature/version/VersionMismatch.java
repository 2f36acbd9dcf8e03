package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Optional;

/**
 * Handles a peer whose state machine does not implement the version that its log needs. Such a peer
 * cannot apply the log, so it must not lead, and it tells clients why.
 *
 * <p>If the needed version is too new, only another release helps. If it is too old, the peer asks
 * its leader for a snapshot, which takes the place of the old commands.
 */
public final class VersionMismatch implements PeerFeature {
  private final PeerState state;
  private final Applier<?> applier;

  /**
   * False after a request for a snapshot, until the log shows that the group has reached a version
   * that this peer implements. Otherwise, while the group still uses the old version, the peer
   * would request a snapshot for each new command.
   */
  private boolean maySnapshotHelp = true;

  /** The last index that was searched for an entry that raises the version. */
  private LogIndex searchedThrough = LogIndex.ZERO;

  public VersionMismatch(PeerState state, Applier<?> applier) {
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
