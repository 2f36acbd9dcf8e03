package io.pekkoraft.internal.admin.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupInfo;
import java.util.Optional;

/**
 * A request from the node that makes a backup to another node, or to itself.
 *
 * @param cut identifies one attempt to take a cut
 * @param last for {@link Kind#LAST}, the last backup that the sender knows of
 */
record BackupRequest(
    Kind kind, String cut, int group, Optional<PeerId> peer, Optional<BackupInfo> last) {

  enum Kind {
    /** Pauses a group's writer, and holds a view of the peer. The reply is its last batch. */
    HOLD,
    /** Ends the pauses of the cut, and keeps its views for another while. */
    RESUME,
    /** The reply is the next page of a group's view; empty after the last. */
    READ,
    /** Ends the pauses of the cut, and closes its views. */
    RELEASE,
    /** The reply is the last backup that the receiver knows of; empty if there is none. */
    LAST
  }

  static BackupRequest hold(String cut, int group, PeerId peer) {
    return new BackupRequest(Kind.HOLD, cut, group, Optional.of(peer), Optional.empty());
  }

  static BackupRequest read(String cut, int group) {
    return new BackupRequest(Kind.READ, cut, group, Optional.empty(), Optional.empty());
  }

  static BackupRequest of(Kind kind, String cut) {
    return new BackupRequest(kind, cut, 0, Optional.empty(), Optional.empty());
  }

  static BackupRequest last(Optional<BackupInfo> known) {
    return new BackupRequest(Kind.LAST, "", 0, Optional.empty(), known);
  }
}
