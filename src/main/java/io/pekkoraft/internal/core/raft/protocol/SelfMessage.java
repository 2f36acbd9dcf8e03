package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A message that a peer receives from itself or from another component on its node, such as a timer
 * tick or the result of a disk operation. These messages are not sent over the network.
 */
public sealed interface SelfMessage extends RaftMessage
    permits SelfMessage.CheckElectionTimer,
        SelfMessage.HeartbeatTick,
        SelfMessage.CheckTimers,
        SelfMessage.SaveFingerprint,
        SelfMessage.CheckStateRepair,
        SelfMessage.Flush,
        SelfMessage.CheckDisk,
        SelfMessage.ContinueApplying,
        SelfMessage.RetryApply,
        SelfMessage.FromHandlers,
        SelfMessage.RenewSnapshot,
        SelfMessage.SnapshotBeforeStop,
        SelfMessage.DiscardLog,
        SelfMessage.Inspect,
        SelfMessage.GetLeadership,
        SelfMessage.LeaderActorFailed,
        SelfMessage.LeaderActorRecovered,
        SelfMessage.ExpirePolls,
        SelfMessage.RetryDiscovery,
        SelfMessage.PeerDown,
        SelfMessage.Recovered,
        SelfMessage.Stored,
        SelfMessage.JournalRead,
        SelfMessage.PersistenceFailed,
        SnapshotProgress {
  /** Tells the peer to check whether its election timer has expired (§5.2). */
  record CheckElectionTimer() implements SelfMessage {}

  /**
   * Asks for the peer's status and its last log entries.
   *
   * @param entries the maximum number of log entries
   */
  record Inspect(int entries, ActorRef<PeerDetails> replyTo) implements SelfMessage {}

  /**
   * Asks the peer for its current {@link LeadershipPeriod}. The peer replies only if it is the
   * leader and has applied all entries that earlier leaders committed.
   */
  record GetLeadership(ActorRef<LeadershipPeriod> replyTo) implements SelfMessage {}

  /**
   * Reports that an actor of the application has failed while this peer was the leader in {@code
   * term}. The actor, which is called {@code name}, is one that runs on a node only while that
   * node's peer is the leader.
   *
   * @param lastSuccess the latest term in which the actor ran on this node for long enough to count
   *     as healthy, or completed its work; {@link Term#ZERO} if that has never happened
   */
  record LeaderActorFailed(String name, Term term, String reason, Term lastSuccess)
      implements SelfMessage {}

  /**
   * Reports that the failures previously reported with {@link LeaderActorFailed} for the actor
   * called {@code name} no longer count. The actor has run for long enough, has completed its work,
   * or is no longer registered.
   */
  record LeaderActorRecovered(String name) implements SelfMessage {}

  /**
   * Tells the peer to reply to the subscribers whose polls are still waiting for new values to be
   * published. A poll is a subscriber's request for the next values that the state machine's
   * commands publish.
   */
  record ExpirePolls() implements SelfMessage {}

  /** Tells a leader that its next heartbeat is due (§5.2). */
  record HeartbeatTick() implements SelfMessage {}

  /**
   * Tells a leader to check whether a timer of the state machine is due. Such a timer is a command
   * that the state machine has scheduled for later.
   */
  record CheckTimers() implements SelfMessage {}

  /** Makes the peer save the fingerprint that a replay of its log has to reproduce. */
  record SaveFingerprint() implements SelfMessage {}

  /** The timeout of a repair from this peer's state. */
  record CheckStateRepair() implements SelfMessage {}

  /**
   * Tells the peer to write the pending changes to its term, vote and log to its journal. The peer
   * sends this message to itself after a change instead of writing immediately, so that the changes
   * caused by the messages already in its mailbox share one write.
   */
  record Flush() implements SelfMessage {}

  /**
   * Tells the peer to check whether its current journal write has exceeded {@code disk-timeout}.
   */
  record CheckDisk() implements SelfMessage {}

  /**
   * A {@linkplain PeerFailureDetector#watch watched} peer has stopped, or its node was restarted.
   *
   * @param uid the uid with which the peer was watched
   */
  record PeerDown(PeerId peer, long uid) implements SelfMessage {}

  /**
   * Tells a peer that does not belong to a group yet to resend {@code DiscoverGroup} to the group's
   * founding members, which are the peers with which the group is first started.
   */
  record RetryDiscovery() implements SelfMessage {}

  /**
   * Tells the peer to apply the next batch of committed entries. Between two batches, the peer
   * handles other messages.
   */
  record ContinueApplying() implements SelfMessage {}

  /** Tells the peer to retry an entry that it has failed to apply. */
  record RetryApply() implements SelfMessage {}

  /** What the peer has to do because its {@code HandlerActors} have finished a job, for example. */
  record FromHandlers(Runnable action) implements SelfMessage {}

  /**
   * Tells the peer to take a new snapshot, so that it no longer needs its current snapshot or the
   * older records in the write-ahead log that stores its journal. The scrub (the background check
   * of stored data) sends this message when it finds corruption in a snapshot file or in the
   * write-ahead log.
   */
  record RenewSnapshot() implements SelfMessage {}

  /**
   * Asks a peer that is about to be stopped for a snapshot of all commands that it has applied. The
   * peer replies when a restart would use that snapshot, or when it has given up.
   */
  record SnapshotBeforeStop(ActorRef<Done> replyTo) implements SelfMessage {}

  /**
   * Tells the peer to take a new snapshot, and to delete the applied log entries up to and
   * including {@code through} even if a follower is still missing them. The message is sent during
   * an erasure, which removes the bytes of deleted data from a node's files.
   */
  record DiscardLog(LogIndex through) implements SelfMessage {}

  /**
   * The state that the peer has recovered from its journal. The peer's persistence actor (see
   * {@code PeerPersistence}) sends this message once, before any {@link Stored}.
   *
   * <p>Applications use terms and log indexes as fencing tokens. A group that replaces an earlier
   * group, for example after the loss of a quorum, may therefore have to start above all terms and
   * indexes of that group. {@code newStart} requests this jump.
   *
   * @param leaseNanos the longest time, in nanoseconds, for which this peer may still be bound by a
   *     promise to a leader not to help elect another leader (thesis §6.4.1)
   * @param base the position before {@code entries}
   * @param identity the identity of the peer, or empty if the journal is empty
   * @param isComplete false if the journal may be missing something that the peer has acknowledged
   * @param journalLoss a number that the journal changes whenever it detects that it has lost
   *     acknowledged writes, or 0 if it has detected no loss; see {@code PeerEvent.Completeness}
   * @param newStart the number to which both the peer's term and its log index must jump, or empty
   *     for a normal restart. If present, the peer applies its whole log before it serves requests.
   *     It then replaces the log with a snapshot of the resulting state, which has this number as
   *     its term and index; see {@code LogRenewal}
   */
  record Recovered(
      Term term,
      Optional<PeerId> votedFor,
      long leaseNanos,
      Optional<SnapshotMeta> snapshot,
      LogPosition base,
      EntryList entries,
      Optional<PeerIdentity> identity,
      boolean isComplete,
      long journalLoss,
      Optional<LogIndex> newStart)
      implements SelfMessage {
    /** Creates a state in which {@code newStart} is empty. */
    public Recovered(
        Term term,
        Optional<PeerId> votedFor,
        long leaseNanos,
        Optional<SnapshotMeta> snapshot,
        LogPosition base,
        EntryList entries,
        Optional<PeerIdentity> identity,
        boolean isComplete,
        long journalLoss) {
      this(
          term,
          votedFor,
          leaseNanos,
          snapshot,
          base,
          entries,
          identity,
          isComplete,
          journalLoss,
          Optional.empty());
    }

    /**
     * Returns the greater of the peer's term and its last log index. If {@code newStart} is
     * present, it is used in place of the last log index.
     */
    public long highestNumber() {
      var lastIndex = base.index().plus(entries.size());
      return Math.max(term.value(), newStart.orElse(lastIndex).value());
    }

    /**
     * Returns a copy of this state for a peer that has just joined a group.
     *
     * @param joined the peer's identity in that group
     * @param newStart the group's first term and index, if the peer joins as a founding member and
     *     the group does not start at index 1; otherwise empty
     */
    public Recovered with(PeerIdentity joined, Optional<LogIndex> newStart) {
      return new Recovered(
          term,
          votedFor,
          leaseNanos,
          snapshot,
          base,
          entries,
          Optional.of(joined),
          isComplete,
          journalLoss,
          newStart);
    }
  }

  /**
   * The peer's persistence actor has written all of the peer's journal events up to and including
   * number {@code eventNumber}.
   */
  record Stored(long eventNumber) implements SelfMessage {}

  /**
   * The result of reading entries from the journal. A leader reads them for a follower that needs
   * entries that are no longer in the leader's memory.
   */
  sealed interface JournalRead extends SelfMessage {
    /** Returns the number of the read request that this result answers. */
    long number();
  }

  /**
   * A range of consecutive entries that was read from the journal, and that includes the requested
   * entry.
   *
   * @param previous the position before the first of {@code entries}
   */
  record EntriesRead(long number, LogPosition previous, EntryList entries) implements JournalRead {}

  /** The requested entry has been deleted from the journal, or could not be read. */
  record EntriesNotRead(long number) implements JournalRead {}

  /** The peer's persistence actor has failed and is stopping. */
  record PersistenceFailed(Throwable cause) implements SelfMessage {}
}
