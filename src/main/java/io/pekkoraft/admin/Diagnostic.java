package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * One fact about a peer in an {@link Explanation}, available as record components and as a text.
 * New versions may add subtypes and record components: code that distinguishes the subtypes needs a
 * default branch.
 */
public sealed interface Diagnostic {
  /**
   * The diagnostic as text. It continues a sentence that begins with the peer's name: {@code has
   * known no leader for 1200 ms}.
   */
  String description();

  /** Whether the reported condition blocks the peer's progress or makes its results unreliable. */
  default boolean isObstacle() {
    return true;
  }

  // Diagnostics of any peer.

  /**
   * The group of the peer is idle. Its leader sends heartbeats only every {@code
   * pekko-raft.quiescence.heartbeat-interval}.
   */
  record Quiescent() implements Diagnostic {
    @Override
    public String description() {
      return "is quiescent because its group is idle";
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /**
   * The peer is not running, or its node cannot be reached.
   *
   * @param reason the error with which the peer failed; empty if none is known
   */
  record Down(Optional<String> reason) implements Diagnostic {
    @Override
    public String description() {
      return reason.map(why -> "is down: " + why).orElse("is down or cannot be reached");
    }
  }

  /** The peer has not answered in time. */
  record Unresponsive(Duration timeout) implements Diagnostic {
    @Override
    public String description() {
      return "has not answered within " + millis(timeout);
    }
  }

  /**
   * The peer is still recovering from its journal and its latest snapshot.
   *
   * @param duration the time since the recovery began
   */
  record Recovering(Duration duration) implements Diagnostic {
    @Override
    public String description() {
      return "has been reading its journal for " + millis(duration);
    }
  }

  /**
   * The peer could not form or join a group with the other peers it was started with.
   *
   * @param problem the reason, and what to do about it
   */
  record GroupProblem(String problem) implements Diagnostic {
    @Override
    public String description() {
      return problem;
    }
  }

  /** The peer receives messages of another group and ignores them. */
  record OtherGroupDetected(PeerId from, GroupId group) implements Diagnostic {
    @Override
    public String description() {
      return "receives messages from a peer "
          + from
          + " of another group, "
          + group
          + ", and ignores them; an address may be wrong, or the group may have been founded twice";
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /** The peer was removed from the group or has not been added yet. */
  record NotAMember() implements Diagnostic {
    @Override
    public String description() {
      return "does not belong to the group: it was removed or has not been added yet";
    }
  }

  /**
   * The group has recorded a different incarnation for this peer, because the peer has lost its
   * disk or was started with another data directory. The peer neither votes nor leads.
   */
  record IncarnationMismatch() implements Diagnostic {
    @Override
    public String description() {
      return "has lost its disk or was started with another data directory. It neither votes nor"
          + " leads. Restart it with its former data directory; if that is lost, remove it from the"
          + " group and add it again";
    }
  }

  /**
   * The peer has lost data, and its group has not repaired it yet.
   *
   * @param loss which data is lost, and what the repair needs
   */
  record DataLost(String loss) implements Diagnostic {
    @Override
    public String description() {
      return "has lost data and waits for its repair: " + loss;
    }
  }

  /**
   * A write has been in progress for longer than {@code pekko-raft.leadership.disk-timeout}.
   *
   * @param duration the time since the write began
   */
  record DiskStalled(Duration duration) implements Diagnostic {
    @Override
    public String description() {
      return "has been waiting for its disk for " + millis(duration);
    }
  }

  /** The peer's disk has less free space than {@code pekko-raft.event-store.min-free-space}. */
  record DiskFull() implements Diagnostic {
    @Override
    public String description() {
      return "has a full disk (pekko-raft.event-store.min-free-space)";
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /**
   * The peers on the node have used up {@code pekko-raft.memory-budget}.
   *
   * @param used the size of the logs and of the writes that wait for the disk, in bytes
   * @param max the memory budget, in bytes
   */
  record MemoryFull(long used, long max) implements Diagnostic {
    @Override
    public String description() {
      return "accepts no commands because the memory budget of its node is used up: logs and"
          + " writes that wait for the disk take "
          + used
          + " of "
          + max
          + " bytes (pekko-raft.memory-budget)";
    }
  }

  /** The peer is about to be stopped and does not become leader. */
  record PreparingToStop() implements Diagnostic {
    @Override
    public String description() {
      return "is about to be stopped";
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /**
   * The peer cannot apply a committed entry, because the application's code failed with an error
   * that other peers might not have, such as an {@code OutOfMemoryError}. The peer applies no
   * further entries and tries again from time to time.
   *
   * @param index the committed entry that the peer cannot apply
   * @param duration the time since the first attempt
   */
  record ApplyFailing(LogIndex index, String reason, Duration duration) implements Diagnostic {
    @Override
    public String description() {
      return "has not been able to apply the entry at index "
          + index
          + " for "
          + millis(duration)
          + ", and applies nothing after it: "
          + reason;
    }
  }

  /**
   * The peer's last attempt to take a snapshot failed, so its log keeps growing. When the log
   * reaches {@code pekko-raft.snapshots.max-log-size}, a leader refuses commands.
   */
  record SnapshotFailed(String reason) implements Diagnostic {
    @Override
    public String description() {
      return "could not take a snapshot, so its log grows: " + reason;
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /**
   * The peer has more than {@code pekko-raft.monitoring.lag-threshold} committed entries still to
   * apply.
   *
   * @param entries the number of these entries
   */
  record ApplyingBacklog(long entries) implements Diagnostic {
    @Override
    public String description() {
      return "has " + entries + " committed entries still to apply";
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  // Diagnostics of a peer that does not lead.

  /**
   * The peer knows no leader.
   *
   * @param duration how long the peer has been without a leader
   */
  record NoLeader(Duration duration) implements Diagnostic {
    @Override
    public String description() {
      return "has known no leader for " + millis(duration);
    }
  }

  /**
   * The peer is a candidate or pre-candidate and has no quorum yet.
   *
   * @param missing the voters that have not granted their vote
   */
  record ElectionUndecided(SortedSet<PeerId> missing) implements Diagnostic {
    public ElectionUndecided {
      missing = PeerId.sorted(missing);
    }

    @Override
    public String description() {
      return "has not won its election yet: no vote from " + missing;
    }
  }

  /** The leader has discarded entries that the peer needs, and sends a snapshot instead (§7). */
  record ReceivingSnapshot(LogPosition position) implements Diagnostic {
    @Override
    public String description() {
      return "is waiting for its leader's snapshot at " + position;
    }
  }

  // Diagnostics of a leader.

  /**
   * Too few voters answer the leader, so it cannot commit anything.
   *
   * @param silent the voters that do not answer, and the time since their last reply
   */
  record NoQuorum(SortedMap<PeerId, Duration> silent) implements Diagnostic {
    public NoQuorum {
      silent = Collections.unmodifiableSortedMap(new TreeMap<>(silent));
    }

    @Override
    public String description() {
      return silent.entrySet().stream()
          .map(voter -> voter.getKey() + " for " + millis(voter.getValue()))
          .collect(Collectors.joining(", ", "has no quorum: there has been no reply from ", ""));
    }
  }

  /**
   * The leader accepts only reads and deletions, because no quorum has room on its disks.
   *
   * @param full the voters whose disks are nearly full
   */
  record WritesRefused(SortedSet<PeerId> full) implements Diagnostic {
    public WritesRefused {
      full = PeerId.sorted(full);
    }

    @Override
    public String description() {
      return "refuses all writes but deletions, because its quorum needs the full disks of "
          + full
          + " (pekko-raft.event-store.min-free-space). Start all nodes, enlarge these disks, or"
          + " delete data";
    }
  }

  /**
   * The leader has not committed an entry of its own term yet, so it does not know the commit index
   * (§8).
   */
  record NothingCommitted() implements Diagnostic {
    @Override
    public String description() {
      return "was elected, but has not committed an entry of its own term yet";
    }
  }

  /**
   * The leader refuses commands because it has reached {@code pekko-raft.proposals.max-pending}.
   *
   * @param pending the number of commands without a reply
   */
  record TooManyPending(long pending) implements Diagnostic {
    @Override
    public String description() {
      return "refuses commands because " + pending + " are pending (pekko-raft.proposals)";
    }
  }

  /**
   * A follower and the leader have different states after the same entries ({@code
   * pekko-raft.monitoring.state-check}).
   *
   * @param equalAt the last index at which the states are known to have been equal, or 0
   * @param differentAt the first index at which the states are known to differ
   */
  record StateDiverged(PeerId follower, LogIndex equalAt, LogIndex differentAt)
      implements Diagnostic {
    @Override
    public String description() {
      return "has a different state than "
          + follower
          + " after the same entries: the states diverged "
          + (equalAt.equals(LogIndex.ZERO) ? "" : "after index " + equalAt + " and ")
          + "not later than index "
          + differentAt
          + ". Usually the peers run different versions of the state machine, the state machine is"
          + " not deterministic, or a snapshot was read back as a different state. Run the same"
          + " deterministic version on all nodes, then remove the peer with the wrong state from"
          + " the group and add it again with an empty disk";
    }
  }

  /** The leader accepts no commands while it transfers leadership. */
  record TransferringLeadership(PeerId to) implements Diagnostic {
    @Override
    public String description() {
      return "is transferring leadership to " + to;
    }
  }

  /**
   * A membership change is in progress (§6): commits need a majority of the old and of the new
   * voters.
   */
  record ChangingMembership(SortedSet<PeerId> from, SortedSet<PeerId> to) implements Diagnostic {
    public ChangingMembership {
      from = PeerId.sorted(from);
      to = PeerId.sorted(to);
    }

    @Override
    public String description() {
      return "is changing the voters from " + from + " to " + to;
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /**
   * A follower does not answer the leader. The leader still has a quorum without this follower.
   *
   * @param duration how long the follower has not answered
   */
  record FollowerSilent(PeerId follower, Duration duration) implements Diagnostic {
    @Override
    public String description() {
      return "has had no reply from " + follower + " for " + millis(duration);
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /**
   * A follower is more than {@code pekko-raft.monitoring.lag-threshold} entries behind the leader.
   *
   * @param entries the number of entries that the follower is behind
   * @param state how the leader replicates to the follower
   */
  record FollowerLagging(PeerId follower, long entries, FollowerStatus.State state)
      implements Diagnostic {
    @Override
    public String description() {
      return "has a slow follower: "
          + follower
          + " is "
          + entries
          + " entries behind ("
          + state
          + ")";
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  /**
   * The leader sends a snapshot to a follower that needs discarded entries (§7).
   *
   * @param entries the number of entries that the follower is behind
   */
  record SendingSnapshot(PeerId follower, long entries) implements Diagnostic {
    @Override
    public String description() {
      return "is sending a snapshot to " + follower + ", which is " + entries + " entries behind";
    }

    @Override
    public boolean isObstacle() {
      return false;
    }
  }

  private static String millis(Duration duration) {
    return duration.toMillis() + " ms";
  }
}
