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
import org.apache.pekko.actor.typed.ActorRef;

/** A message that a peer receives from itself or from another actor of its node. */
public sealed interface SelfMessage extends RaftMessage
    permits SelfMessage.CheckElectionTimer,
        SelfMessage.HeartbeatTick,
        SelfMessage.CheckTimers,
        SelfMessage.Flush,
        SelfMessage.CheckDisk,
        SelfMessage.ContinueApplying,
        SelfMessage.RetryApply,
        SelfMessage.RenewSnapshot,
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

  /** Asks for the peer's leadership. Only a leader that is ready replies. */
  record GetLeadership(ActorRef<LeadershipPeriod> replyTo) implements SelfMessage {}

  /**
   * The leader's actor with this name has failed while it ran for the peer in this term.
   *
   * @param lastSuccess the latest term in which the actor has run on this node for long enough, or
   *     has completed its work; {@link Term#ZERO} if it never has
   */
  record LeaderActorFailed(String name, Term term, String reason, Term lastSuccess)
      implements SelfMessage {}

  /**
   * The earlier failures of the leader's actor with this name no longer count: the actor has run
   * for long enough, has completed its work, or is no longer registered.
   */
  record LeaderActorRecovered(String name) implements SelfMessage {}

  /** Tells the peer to answer the subscribers that have waited for values in vain. */
  record ExpirePolls() implements SelfMessage {}

  /** The next heartbeat of a leader is due (§5.2). */
  record HeartbeatTick() implements SelfMessage {}

  /** Tells a leader to check whether a timer of the state machine is due. */
  record CheckTimers() implements SelfMessage {}

  /**
   * Tells the peer to write the changes that it has collected since the last flush, as one batch.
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

  /** Tells a peer that belongs to no group to send {@code DiscoverGroup} to the founders again. */
  record RetryDiscovery() implements SelfMessage {}

  /**
   * Tells the peer to apply the next batch of committed entries. Between two batches, the peer
   * handles other messages.
   */
  record ContinueApplying() implements SelfMessage {}

  /** Tells the peer to retry an entry that it has failed to apply. */
  record RetryApply() implements SelfMessage {}

  /**
   * Tells the peer to take a new snapshot, so that it needs neither its present one nor older
   * records of the WAL. The scrub sends it when it can't read one of these files.
   */
  record RenewSnapshot() implements SelfMessage {}

  /**
   * An erasure needs a new snapshot, and the applied entries through this index deleted, even if a
   * follower lacks them.
   */
  record DiscardLog(LogIndex through) implements SelfMessage {}

  /**
   * The state that the peer has recovered from its journal. The peer's persistence actor sends it
   * once, before any {@link Stored}.
   *
   * @param leaseNanos the duration of the longest lease that this peer has promised to a leader and
   *     that may still be valid, in nanoseconds
   * @param base the position before {@code entries}
   * @param identity the identity of the peer; empty if the journal is empty
   * @param isComplete false if the journal may lack something that the peer has acknowledged
   * @param journalLoss identifies the last loss of writes that the journal has detected; 0 if none
   * @param newStart the index at which the group has to begin anew before this peer serves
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
    /** The state of a peer whose group simply continues. */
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

    /** The higher one of the peer's term and its last index, or the index of a new start. */
    public long highestNumber() {
      var lastIndex = base.index().plus(entries.size());
      return Math.max(term.value(), newStart.orElse(lastIndex).value());
    }

    /** The same state after the peer has joined a group. */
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
   * The peer's persistence actor has written all peer events up to and including number {@code
   * eventNumber}.
   */
  record Stored(long eventNumber) implements SelfMessage {}

  /** The result of reading entries from the journal for a follower. */
  sealed interface JournalRead extends SelfMessage {
    /** The number of the request. */
    long number();
  }

  /** The requested entry with its neighbors, which follow {@code previous}. */
  record EntriesRead(long number, LogPosition previous, EntryList entries) implements JournalRead {}

  /** The requested entry is deleted, or could not be read. */
  record EntriesNotRead(long number) implements JournalRead {}

  /** The peer's persistence actor has failed and is stopping. */
  record PersistenceFailed(Throwable cause) implements SelfMessage {}
}
