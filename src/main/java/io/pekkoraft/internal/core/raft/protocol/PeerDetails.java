package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The status of one peer together with its last log entries, for monitoring. While the peer is
 * still recovering its stored state after a start, only {@code status} is meaningful.
 *
 * @param electionTimeout the countdown of the election timer, or empty if the timer is not running
 * @param snapshot the position of the last entry that the current snapshot includes, or empty if
 *     the peer has no snapshot
 * @param first the index of the first entry of {@code tail}
 * @param tail the last entries of the log, at most as many as requested
 * @param durableIndex the index of the last entry that is on the peer's disk
 */
public record PeerDetails(
    RaftStatus status,
    Optional<Countdown> electionTimeout,
    Optional<LogPosition> snapshot,
    LogIndex first,
    List<LogEntry> tail,
    LogIndex durableIndex) {

  public PeerDetails {
    tail = List.copyOf(tail);
  }

  /** A running timeout: the time that remains, and its total length. */
  public record Countdown(Duration remaining, Duration total) {}
}
