package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.apply.TimerChanges;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;

/**
 * Keeps followers from applying a committed command that the leader skips. A leader skips a command
 * if it cannot serialize a timer that the command starts. A follower with a newer release may have
 * the serializer, and would show its readers and subscribers an effect that the group then revokes.
 *
 * <p>A follower stops before a command whose {@code SKIP} entry it has. Therefore the leader does
 * not announce a skipped command as committed ahead of that entry. A leader that has reason to
 * expect a skip also announces its own entries only when it has applied them. Other leaders do not
 * wait, because that would delay all reads and notifications on followers.
 */
final class AnnouncedCommit {
  private final PeerState state;
  private final ApplierView applier;
  private final LogIndex firstOwnIndex;
  private boolean expectsSkips;

  AnnouncedCommit(PeerState state, ApplierView applier, LogIndex firstOwnIndex) {
    this.state = state;
    this.applier = applier;
    this.firstOwnIndex = firstOwnIndex;
    this.expectsSkips = applier.handlesUnserializableCommand();
  }

  /** Notices that the leader skips a command by itself, because the cause is likely to recur. */
  void appended(LogEntry entry) {
    if (entry.kind() == LogEntry.Kind.SKIP) {
      expectsSkips |=
          applier.failedEntry().filter(it -> TimerChanges.isFaultyCommand(it.reason())).isPresent();
    }
  }

  /** Returns the commit index for a message that shows a follower the log through {@code last}. */
  LogIndex forMessageThrough(LogIndex last) {
    var log = state.log();
    var index = log.committed();
    if (expectsSkips) {
      index = index.min(applier.lastApplied().max(firstOwnIndex));
    }
    var skipped = log.firstSkippedLater(last);
    return skipped.isPresent() ? index.min(skipped.get().previous()) : index;
  }
}
