package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * A monitoring event of a peer (a member of a Raft group), such as a change of its role. These
 * events are published on the actor system's {@code EventStream}.
 *
 * <pre>{@code
 * system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, subscriber));
 * }</pre>
 *
 * <p>New versions may add events and record components, so code that distinguishes the event types
 * needs a default branch.
 */
@ApiMayChange
public sealed interface RaftEvent {
  /** The name of the peer's group. */
  String group();

  /** The peer that the event is about. */
  PeerId peer();

  /**
   * Returns the event as text. The text continues a sentence that begins with the peer's name, for
   * example {@code is LEADER in term 3}.
   */
  String description();

  /**
   * Returns true if an operator may need to act. Such events are logged at WARN or ERROR. They are
   * logged at a lower level if a leader that is being stopped loses its quorum or aborts a
   * leadership transfer, because that is expected when all nodes stop at once.
   */
  default boolean isWarning() {
    return false;
  }

  /** Whether the event is part of normal operation. Such events are logged at DEBUG. */
  default boolean isRoutine() {
    return false;
  }

  // Leadership.

  /**
   * The role, the term or the known leader of the peer has changed. A peer that stops or fails
   * reports itself as a follower without a leader, which is also the state in which it restarts.
   *
   * <p>Use this event only for monitoring. A new leader may not have applied its log yet, and a
   * subscriber does not receive events that were published before it subscribed. To run an actor on
   * the leader, use {@code RaftGroup.spawnWhileLeader}.
   */
  record RoleChanged(
      String group, PeerId peer, RaftStatus.Role role, Term term, Optional<PeerId> leader)
      implements RaftEvent {
    @Override
    public String description() {
      var roleAndTerm = "is " + role + " in term " + term;
      return role == RaftStatus.Role.LEADER
          ? roleAndTerm
          : roleAndTerm + leader.map(id -> "; the leader is " + id).orElse("; no leader is known");
    }

    @Override
    public boolean isRoutine() {
      return role != RaftStatus.Role.LEADER && leader.isEmpty();
    }
  }

  /**
   * The leader has applied the first entry of its term, so its state includes everything that
   * earlier leaders have committed (§8). The event is published again if the leader recovers from
   * {@link ApplyFailed}.
   */
  record LeaderReady(String group, PeerId peer, Term term) implements RaftEvent {
    @Override
    public String description() {
      return "has applied all entries of earlier leaders, and is ready in term " + term;
    }

    @Override
    public boolean isRoutine() {
      return true;
    }
  }

  /**
   * The leader steps down because no quorum has answered it for an election timeout (check-quorum,
   * thesis §6.2).
   *
   * @param silent the voters that did not answer
   * @param timeWithoutQuorum the time since a quorum last answered
   */
  record QuorumLost(
      String group, PeerId peer, Term term, SortedSet<PeerId> silent, Duration timeWithoutQuorum)
      implements RaftEvent {
    public QuorumLost {
      silent = PeerId.sorted(silent);
    }

    @Override
    public String description() {
      return String.format(
          Locale.ROOT,
          "steps down in term %s: it has not heard from a quorum for %d ms. Check that the peers"
              + " %s, which did not reply, are running and reachable",
          term,
          timeWithoutQuorum.toMillis(),
          silent);
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /**
   * The group has a known leader again, after this peer stepped down with {@link QuorumLost}.
   *
   * @param timeWithoutQuorum the time since a quorum last responded to this peer while it was the
   *     leader
   */
  record QuorumRegained(
      String group, PeerId peer, Term term, PeerId leader, Duration timeWithoutQuorum)
      implements RaftEvent {
    @Override
    public String description() {
      return String.format(
          Locale.ROOT,
          "has a leader again, %d ms after it last heard from a quorum: %s leads in term %s",
          timeWithoutQuorum.toMillis(),
          leader,
          term);
    }
  }

  /** The leader starts to transfer leadership (thesis §3.10). */
  record LeadershipTransferStarted(String group, PeerId peer, Term term, PeerId to, Cause cause)
      implements RaftEvent {
    /** Why leadership is transferred. */
    public enum Cause {
      /**
       * The transfer was requested through {@code RaftAdmin}: by an operator, by the application,
       * or by the library when it balances the leaders or moves a replica.
       */
      REQUESTED,
      /** The leader is about to be stopped. */
      STOPPING,
      /** The transfer target is preferred as leader ({@code pekko-raft.leadership}). */
      PREFERRED_LEADER,
      /** The leader's disk is stalled. */
      DISK_STALLED,
      /** The leader's disk is nearly full, and a quorum of other voters has enough free space. */
      DISK_FULL,
      /** The leader cannot apply a committed entry that another peer may be able to apply. */
      APPLY_FAILED,
      /**
       * An actor that was started with {@code RaftGroup.spawnWhileLeader} keeps failing on the
       * leader's node.
       */
      LEADER_ACTOR_FAILING,
      /** The leader was elected while it was far behind in applying its log. */
      APPLY_BACKLOG
    }

    @Override
    public String description() {
      var why =
          switch (cause) {
            case REQUESTED -> "an operator or the application requested it";
            case STOPPING -> peer + " is about to stop";
            case PREFERRED_LEADER -> to + " is preferred as leader";
            case APPLY_BACKLOG -> peer + " is behind in applying its log";
            case DISK_STALLED -> "the disk of " + peer + " is stalled";
            case DISK_FULL -> "the disk of " + peer + " is nearly full";
            case APPLY_FAILED -> peer + " can't apply a committed entry";
            case LEADER_ACTOR_FAILING -> "a leader's actor keeps failing on the node of " + peer;
          };
      return "starts to transfer leadership to " + to + " in term " + term + ", because " + why;
    }
  }

  /** A leadership transfer has completed or was aborted. */
  record LeadershipTransferEnded(String group, PeerId peer, Term term, PeerId to, Outcome outcome)
      implements RaftEvent {
    /** The outcome of a leadership transfer. */
    public enum Outcome {
      /**
       * The transfer target was told to start an election, and this peer is no longer the leader.
       */
      COMPLETED,
      /** The transfer took too long and was aborted. */
      TIMED_OUT,
      /** The peer lost its leadership for a reason other than the transfer. */
      SUPERSEDED
    }

    @Override
    public String description() {
      return switch (outcome) {
        case COMPLETED -> "has completed the leadership transfer to " + to;
        case TIMED_OUT -> aborted("the transfer timed out");
        case SUPERSEDED -> aborted(peer + " stopped leading for another reason");
      };
    }

    private String aborted(String why) {
      return "has aborted the leadership transfer to "
          + to
          + ", because "
          + why
          + ". If you requested the transfer, request it again; otherwise no action is needed";
    }

    @Override
    public boolean isWarning() {
      return outcome != Outcome.COMPLETED;
    }
  }

  // Membership.

  /**
   * The peer has formed or joined a group.
   *
   * @param groupId the id that identifies the group independently of its name
   * @param founders the founding members (initial peers) of the group, if this peer is one of them.
   *     The set is empty if a leader added this peer later
   */
  record GroupJoined(String group, PeerId peer, GroupId groupId, SortedSet<PeerId> founders)
      implements RaftEvent {
    public GroupJoined {
      founders = PeerId.sorted(founders);
    }

    @Override
    public String description() {
      return founders.isEmpty()
          ? "was added to the group with id " + groupId
          : "belongs to the group with id " + groupId + ", bootstrapped by " + founders;
    }
  }

  /**
   * The peer has not been able to form or join a group after repeated attempts.
   *
   * @param problem the reason, and what an operator can do about it
   * @param isWarning false while other founding members of the group may still be starting
   */
  record GroupNotJoined(String group, PeerId peer, String problem, boolean isWarning)
      implements RaftEvent {
    @Override
    public String description() {
      return problem;
    }
  }

  /**
   * The peer has ignored messages from a different group. The event is published at most once a
   * minute for each sender, unless the id of the sender's group changes.
   *
   * @param senderGroup the id of the sender's group
   * @param ownGroup the id of this peer's group
   */
  record OtherGroupDetected(
      String group, PeerId peer, PeerId from, GroupId senderGroup, GroupId ownGroup)
      implements RaftEvent {
    @Override
    public String description() {
      return "ignores messages from peer "
          + from
          + ", which belongs to another group (id "
          + senderGroup
          + " instead of "
          + ownGroup
          + "). Check the node addresses on all nodes. If they are correct, the group was"
          + " bootstrapped twice: see \"Two groups have the same name\" in"
          + " docs/operations/failures.md";
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /**
   * The peer has switched to a new configuration (§6), or has learned that its current
   * configuration is committed.
   *
   * @param committed false if the configuration may still be rolled back
   */
  record ConfigurationChanged(
      String group, PeerId peer, VersionedConfiguration configuration, boolean committed)
      implements RaftEvent {
    @Override
    public String description() {
      return String.format(
          Locale.ROOT,
          committed
              ? "has learned that configuration version %s is committed: %s"
              : "uses configuration version %s: %s",
          configuration.version(),
          configuration.configuration().description());
    }

    @Override
    public boolean isRoutine() {
      return true;
    }
  }

  /**
   * The peer's {@link Incarnation} (a random number that identifies its stored data) differs from
   * the one that the group has recorded, because the peer has lost its disk or was started with
   * another data directory. The peer neither votes nor becomes leader until it is started with its
   * former data, or is removed from the group and added again.
   *
   * @param reporter the peer that has reported the mismatch
   */
  record IncarnationMismatch(String group, PeerId peer, PeerId reporter) implements RaftEvent {
    @Override
    public String description() {
      return "has lost its disk or was started with another data directory: peer "
          + reporter
          + " knows it under another incarnation (the id of its stored data). Until this is"
          + " corrected, "
          + peer
          + " neither votes nor leads. Restart it with its former data directory. If that directory"
          + " is lost, remove "
          + peer
          + " from the group and add it again";
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  // Snapshots.

  /**
   * The peer has written a snapshot of its own state, so that it can discard log entries (§7).
   *
   * @param length the size of the snapshot in bytes
   */
  record SnapshotTaken(String group, PeerId peer, LogPosition position, long length)
      implements RaftEvent {
    @Override
    public String description() {
      return "has taken a snapshot of " + length + " bytes at " + describe(position);
    }
  }

  /**
   * The peer is receiving a snapshot from its leader. The event is published whenever {@code
   * percent} changes.
   *
   * @param length the size of the snapshot in bytes. The groups of the event store (the library's
   *     replicated storage for Pekko Persistence) keep their state in a database. For such a group,
   *     this is the size of the database files that are being copied
   * @param percent the percentage of the snapshot that the peer has on disk, rounded down to a
   *     multiple of 10
   */
  record ReceivingSnapshot(
      String group, PeerId peer, LogPosition position, long length, int percent)
      implements RaftEvent {
    @Override
    public String description() {
      return String.format(
          Locale.ROOT,
          "has received %d %% of the leader's snapshot at %s, which has %d bytes",
          percent,
          describe(position),
          length);
    }
  }

  /**
   * The peer has restored its state from a snapshot, either after starting or because its leader
   * sent the snapshot (§7).
   *
   * @param length the size of the snapshot in bytes
   */
  record SnapshotInstalled(String group, PeerId peer, LogPosition position, long length)
      implements RaftEvent {
    @Override
    public String description() {
      return "has restored its state from a snapshot of "
          + length
          + " bytes at "
          + describe(position);
    }
  }

  /** The peer could not write or receive a snapshot, and will retry later. */
  record SnapshotFailed(String group, PeerId peer, LogPosition position, String reason)
      implements RaftEvent {
    @Override
    public String description() {
      return "could not write or receive the snapshot at "
          + describe(position)
          + ", and tries again later. If this repeats, check the free disk space and the state's"
          + " serializer. Cause: "
          + reason;
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /**
   * A follower and the leader have different states after applying the same entries. The peers
   * compare states of up to 32 MiB after each election, and every minute while commands arrive. The
   * leader publishes this event, and each peer outside an agreeing majority then publishes {@link
   * StateQuarantined}.
   *
   * @param equalAt the last index at which the states are known to have been equal, or 0 if no such
   *     index is known
   * @param differentAt the first index at which the states are known to differ
   */
  record StateDiverged(
      String group, PeerId peer, PeerId follower, LogIndex equalAt, LogIndex differentAt)
      implements RaftEvent {
    @Override
    public String description() {
      return "has a different state than "
          + follower
          + " after the same entries: the states diverged "
          + (equalAt.equals(LogIndex.ZERO) ? "" : "after index " + equalAt + " and ")
          + "not later than index "
          + differentAt
          + ". Usually the peers run different versions of the state machine, the state machine is"
          + " not deterministic, or a snapshot was read back as a different state. See"
          + " docs/operations/failures.md#states-differ";
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /**
   * The peer neither leads nor answers, because its state is outside an agreeing majority, or
   * because a replay of its log did not reproduce its former state. The state is preserved until
   * {@code RaftAdmin.repairState} or a leader's snapshot replaces it.
   *
   * @param reason the cause and the remedy
   */
  record StateQuarantined(String group, PeerId peer, String reason) implements RaftEvent {
    @Override
    public String description() {
      return reason;
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /** The peer serves again after {@link StateQuarantined}. */
  record StateRepaired(String group, PeerId peer) implements RaftEvent {
    @Override
    public String description() {
      return "serves again, because its state is now that of the group";
    }
  }

  // Problems.

  /**
   * A disk write of the peer has been in progress for longer than {@code
   * pekko-raft.leadership.disk-timeout}.
   *
   * @param duration how long the write has been in progress
   */
  record DiskStalled(String group, PeerId peer, Duration duration) implements RaftEvent {
    @Override
    public String description() {
      return "has been waiting for its disk for "
          + duration.toMillis()
          + " ms. Check the disk for other load and for errors";
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /**
   * The disk write that {@link DiskStalled} reported is no longer pending.
   *
   * @param duration how long the write took
   */
  record DiskRecovered(String group, PeerId peer, Duration duration) implements RaftEvent {
    @Override
    public String description() {
      return String.format(
          Locale.ROOT,
          "no longer waits for its disk: the stalled write took %d ms",
          duration.toMillis());
    }
  }

  /**
   * The peer has lost its snapshot, or may have lost the end of its journal, in which it stores its
   * term, its vote and its log. The group's leader repairs the peer by sending the lost data. Until
   * then, a peer whose journal is affected neither votes nor becomes leader. A peer that has lost
   * only its snapshot still votes, and may win an election. It has no state with which to serve
   * requests, so as the leader it only passes its log on to other peers.
   *
   * @param loss a description of the lost data and of what the repair requires
   */
  record DataLost(String group, PeerId peer, String loss) implements RaftEvent {
    @Override
    public String description() {
      return "has lost data, or can't read it, and waits for its repair: " + loss;
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /** The peer has recovered all the data whose loss {@link DataLost} reported. */
  record DataRepaired(String group, PeerId peer) implements RaftEvent {
    @Override
    public String description() {
      return "is repaired: it has received the lost data from its leader";
    }
  }

  /**
   * The leader has rejected proposals (commands that it was asked to append to the log). For each
   * reason, the first rejection is published immediately. Further rejections within a second are
   * only counted. After that second, the leader normally publishes their number at its next
   * rejection or its next heartbeat. It also publishes the number when it steps down.
   *
   * @param count the number of rejected proposals since the last such event
   */
  record ProposalsRefused(String group, PeerId peer, Reason reason, long count)
      implements RaftEvent {
    /** The reason why the proposals were rejected. */
    public enum Reason {
      /** The leader is transferring leadership. */
      TRANSFERRING_LEADERSHIP,
      /**
       * A limit is reached, such as the number of pending commands or {@code
       * pekko-raft.memory-budget}, or the leader cannot apply a committed entry.
       */
      OVERLOADED,
      /**
       * The cluster has been closed for writes, so that a standby cluster (a copy that is kept up
       * to date from the continuous backup) can replace it. The command {@code ctl close} closes a
       * cluster, and so does the takeover by its standby.
       */
      CLOSED,
      /** The command is larger than {@code pekko-raft.proposals.max-command-size}. */
      TOO_LARGE,
      /**
       * The command cannot be serialized and deserialized, or the log is full and no snapshot can
       * shorten it because the state cannot be serialized and deserialized.
       */
      NOT_SERIALIZABLE
    }

    @Override
    public String description() {
      var commands = count == 1 ? "1 command" : count + " commands";
      return "has refused " + commands + ", because " + causeAndRemedy();
    }

    private String causeAndRemedy() {
      return switch (reason) {
        case TRANSFERRING_LEADERSHIP ->
            "it is transferring leadership. A refused command can be sent again";
        case OVERLOADED ->
            "it is overloaded or can't apply a committed entry. A refused command can be sent again"
                + " later. If this continues, `pekko-raft ctl explain` shows the cause";
        case CLOSED -> "the cluster is closed for writes. `pekko-raft ctl status` shows why";
        case TOO_LARGE ->
            "the size limit for a command was exceeded. Send smaller commands, or raise"
                + " pekko-raft.proposals.max-command-size";
        case NOT_SERIALIZABLE ->
            "serialization failed, or would change the command. The caller's error names the"
                + " cause. If `pekko-raft ctl status` shows that the state can't be"
                + " serialized, correct the state's class instead";
      };
    }

    @Override
    public boolean isWarning() {
      return reason != Reason.TRANSFERRING_LEADERSHIP && reason != Reason.CLOSED;
    }
  }

  /**
   * The peer cannot apply a committed entry, and therefore applies no later entries. The peer keeps
   * retrying with a backoff. The entry can be skipped with {@code RaftAdmin.skipEntry}.
   */
  record ApplyFailed(String group, PeerId peer, LogIndex index, String reason)
      implements RaftEvent {
    @Override
    public String description() {
      return "can't apply the entry at index "
          + index
          + ", so it applies no later entries and keeps retrying. Cause: "
          + reason
          + " If this persists, correct the cause. As a last resort, `pekko-raft ctl skip-entry`"
          + " discards the command.";
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  /**
   * The entry that {@link ApplyFailed} reported has been applied or skipped, or the peer has
   * installed a snapshot that includes the entry.
   *
   * @param duration the time since the peer first failed to apply the entry
   */
  record ApplyResumed(String group, PeerId peer, LogIndex index, Duration duration)
      implements RaftEvent {
    @Override
    public String description() {
      return "applies entries again after "
          + duration.toMillis()
          + " ms: the entry at index "
          + index
          + " was applied or skipped";
    }
  }

  /**
   * The peer has stopped with an error.
   *
   * @param reason the message of the error
   * @param restartIn the time until the peer is restarted, or empty if the peer will not be
   *     restarted
   */
  record PeerFailed(String group, PeerId peer, String reason, Optional<Duration> restartIn)
      implements RaftEvent {
    @Override
    public String description() {
      return restartIn
          .map(wait ->
              String.format(
                  Locale.ROOT,
                  "failed and will be restarted in %d ms: %s",
                  wait.toMillis(),
                  reason))
          .orElse(
              "failed and will not be restarted, because it has detected a violation of Raft's"
                  + " safety rules. If a node was started from an old copy of its data directory,"
                  + " replace that node and restart this one. Otherwise replace this node. Cause: "
                  + reason);
    }

    @Override
    public boolean isWarning() {
      return true;
    }
  }

  private static String describe(LogPosition position) {
    return "index " + position.index() + " (term " + position.term() + ")";
  }
}
