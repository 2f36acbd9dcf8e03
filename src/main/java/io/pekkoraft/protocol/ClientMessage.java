package io.pekkoraft.protocol;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.pattern.StatusReply;

/**
 * A request that a client sends to a single peer (one member of a Raft group). Each request
 * receives one reply, unless the peer stops first. An error reply is a {@link RaftException}, whose
 * type indicates whether the request may have taken effect. Most applications use {@code RaftGroup}
 * or {@code RaftClient}, which send these requests to the right peer.
 */
@ApiMayChange
public sealed interface ClientMessage extends RaftMessage {
  /**
   * A request whose reply is a result or an error. If only the leader can serve the request, any
   * other peer replies with {@link RaftException.NotLeader}.
   */
  sealed interface Request<R> extends ClientMessage {
    /** Returns the actor that receives the result, or a {@link RaftException}. */
    ActorRef<StatusReply<R>> replyTo();
  }

  /**
   * Replicates a command and replies with the result of the state machine (§8).
   *
   * @param <R> the type of the result
   */
  record Propose<R>(Command<R> command, ActorRef<StatusReply<R>> replyTo) implements Request<R> {
    public Propose {
      Objects.requireNonNull(command, "command must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks for the result of a query. A peer that cannot provide the requested consistency replies
   * with {@link RaftException.NotLeader}.
   *
   * @param <A> the type of the reply
   */
  sealed interface ReadRequest<A> extends Request<A> {
    /** Returns the query for the state machine. */
    Query<?> query();

    /**
     * Returns the consistency of the read, which determines whether the read may miss recent
     * writes.
     */
    ReadConsistency consistency();

    /**
     * Creates the reply from the result of the state machine. This method is for internal use by
     * the library.
     *
     * @param index the index of the last log entry that the queried state includes
     */
    @InternalApi
    Object answer(Object result, LogIndex index);
  }

  /**
   * A query whose reply contains only the result, without a log index.
   *
   * @param consistency determines whether the read may miss recent writes
   */
  record Read<R>(Query<R> query, ReadConsistency consistency, ActorRef<StatusReply<R>> replyTo)
      implements ReadRequest<R> {
    public Read {
      Objects.requireNonNull(query, "query must not be null");
      Objects.requireNonNull(consistency, "consistency must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }

    /** Creates a request for a linearizable read. */
    public Read(Query<R> query, ActorRef<StatusReply<R>> replyTo) {
      this(query, ReadConsistency.linearizable(), replyTo);
    }

    @Override
    public Object answer(Object result, LogIndex index) {
      return result;
    }
  }

  /**
   * A query whose reply also contains the log index of the state. A client can pass this index to
   * {@link ReadConsistency#atLeast} in its next read.
   */
  record ReadWithIndex<R>(
      Query<R> query, ReadConsistency consistency, ActorRef<StatusReply<IndexedResult<R>>> replyTo)
      implements ReadRequest<IndexedResult<R>> {
    public ReadWithIndex {
      Objects.requireNonNull(query, "query must not be null");
      Objects.requireNonNull(consistency, "consistency must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }

    @Override
    public Object answer(Object result, LogIndex index) {
      return new IndexedResult<>(result, index);
    }
  }

  /** A subscriber's request for the next published values. */
  @InternalApi
  sealed interface Poll extends Request<Object> {
    GroupId groupId();

    LogIndex after();

    Optional<PeerId> leader();

    default Keys keys() {
      return Keys.all();
    }

    /** Returns for how many seconds at most the peer waits for values before it replies. */
    default int rounds() {
      return 1;
    }
  }

  /** Like {@link PollNotifications}, but asks only for the values of some keys. */
  @InternalApi
  record PollKeys(
      GroupId groupId,
      Keys keys,
      LogIndex after,
      Optional<PeerId> leader,
      int rounds,
      ActorRef<StatusReply<Object>> replyTo)
      implements Poll {
    public static final int MAX_ROUNDS = 5;

    public PollKeys {
      Objects.requireNonNull(groupId, "groupId must not be null");
      Objects.requireNonNull(keys, "keys must not be null");
      Objects.requireNonNull(after, "after must not be null");
      Objects.requireNonNull(leader, "leader must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
      if (rounds < 1 || rounds > MAX_ROUNDS) {
        throw new IllegalArgumentException(
            "rounds must be from 1 to " + MAX_ROUNDS + ", but was " + rounds + ".");
      }
    }
  }

  /**
   * Asks any peer for the notifications (values that the state machine has published) after a log
   * index. {@code RaftGroup.subscribe} sends this request. If the peer has no such notifications,
   * it waits up to one second for new notifications before it replies.
   *
   * @param groupId the group to whose log {@code after} refers
   * @param leader the peer that the subscriber believes to be the leader. If the receiving peer
   *     follows a different leader, it replies immediately, so that the subscriber learns of that
   *     leader
   * @param replyTo receives a page of serialized notifications, whose type is internal
   */
  @InternalApi
  record PollNotifications(
      GroupId groupId,
      LogIndex after,
      Optional<PeerId> leader,
      ActorRef<StatusReply<Object>> replyTo)
      implements Poll {
    public PollNotifications {
      Objects.requireNonNull(groupId, "groupId must not be null");
      Objects.requireNonNull(after, "after must not be null");
      Objects.requireNonNull(leader, "leader must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /** A request that concerns a client session (thesis §6.3). */
  sealed interface SessionRequest<R> extends Request<R> {}

  /**
   * Opens a session and replies with its id. If the request is sent twice, it opens two sessions;
   * the unused one expires.
   */
  record OpenSession(ActorRef<StatusReply<SessionId>> replyTo)
      implements SessionRequest<SessionId> {
    public OpenSession {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Replicates a command that takes effect at most once, no matter how often it is sent with the
   * same serial number. A serial number identifies a command by its session and its sequence number
   * within that session.
   *
   * <p>A session's commands are applied in the order of their sequence numbers. The group skips a
   * missing sequence number only if it is below {@link SerialNumber#lowestUnanswered}, the lowest
   * number for which the client may still need a reply.
   *
   * <p>The reply {@link RaftException.SessionExpired} means that this attempt had no effect,
   * although an earlier attempt may have taken effect.
   *
   * <p>The reply {@link RaftException.Overloaded} means that the command cannot be served at
   * present. Two possible causes are specific to sessions: the session has too many unanswered
   * commands, or this command arrived before the preceding command of the session.
   *
   * @param number the serial number. Its session and sequence number are the same in each attempt
   *     to send the command, but its {@code lowestUnanswered} may change
   */
  record ProposeOnce<R>(
      SerialNumber number, Command<R> command, ActorRef<StatusReply<IndexedResult<R>>> replyTo)
      implements SessionRequest<IndexedResult<R>> {
    public ProposeOnce {
      Objects.requireNonNull(number, "number must not be null");
      Objects.requireNonNull(command, "command must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Prevents the session of an idle client from expiring. The reply is {@link
   * RaftException.SessionExpired} if the session has expired already.
   *
   * @param lowestUnanswered the lowest sequence number for which the client may still need a reply,
   *     at least 1. The group may discard the cached replies to all earlier commands
   */
  record KeepAlive(
      SessionId session, long lowestUnanswered, ActorRef<StatusReply<SessionId>> replyTo)
      implements SessionRequest<SessionId> {
    public KeepAlive {
      Objects.requireNonNull(session, "session must not be null");
      SerialNumber.requireValidSequence(lowestUnanswered);
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /** Closes a session. This also succeeds if the session is not open. */
  record CloseSession(SessionId session, ActorRef<StatusReply<SessionId>> replyTo)
      implements SessionRequest<SessionId> {
    public CloseSession {
      Objects.requireNonNull(session, "session must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks the leader to transfer leadership (thesis §3.10), for example before maintenance of its
   * node. The leader accepts no commands during the transfer, and aborts a transfer that takes
   * longer than an election timeout.
   *
   * @param to the transfer target, which is the peer that should become leader, or empty to let the
   *     leader choose the target
   * @param replyTo receives the id of the transfer target when the target has won the election
   */
  record TransferLeadership(Optional<PeerId> to, ActorRef<StatusReply<PeerId>> replyTo)
      implements Request<PeerId> {
    public TransferLeadership {
      Objects.requireNonNull(to, "to must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Notifies a peer that it is about to be stopped. If the peer is the leader, it first tries to
   * transfer leadership. Unless it is still starting up, the peer does not become leader for the
   * next 2 seconds. If it is still running after that time, it takes part in elections again.
   *
   * @param leaving the peers that will be stopped at the same time. The leader does not choose any
   *     of them when it starts a transfer for this request
   * @param replyTo receives {@link Done} when the peer is no longer the leader, or when it has
   *     given up transferring leadership
   */
  record PrepareToStop(SortedSet<PeerId> leaving, ActorRef<Done> replyTo) implements ClientMessage {
    public PrepareToStop {
      leaving = PeerId.sorted(leaving);
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks any peer to take a snapshot of its state now (§7).
   *
   * @param replyTo receives the position of the last log entry that the snapshot includes, when the
   *     snapshot is on disk
   */
  record TakeSnapshot(ActorRef<StatusReply<LogPosition>> replyTo) implements Request<LogPosition> {
    public TakeSnapshot {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks the leader to change the members of the group (§6). New voters have to catch up with the
   * log first. Only one change can be in progress at a time. If the leader rejects the change, the
   * reply is a {@link RaftException.ChangeRefused} with the reason.
   *
   * @param replyTo receives the new configuration when the whole change is committed, or {@link
   *     RaftException.OutcomeUnknown} if the leader steps down after it has appended the change to
   *     its log but before the whole change is committed
   */
  record ChangeMembership(
      MembershipChange change, ActorRef<StatusReply<VersionedConfiguration>> replyTo)
      implements Request<VersionedConfiguration> {
    public ChangeMembership {
      Objects.requireNonNull(change, "change must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks the leader to make all peers skip a committed command that they cannot apply. If the
   * command cannot be skipped, the reply is a {@link RaftException.ChangeRefused} with the reason.
   *
   * @param index the log index of the command
   * @param replyTo receives the position of the log entry that skips the command, when this entry
   *     is committed and the leader has applied it
   */
  record SkipEntry(LogIndex index, ActorRef<StatusReply<LogPosition>> replyTo)
      implements Request<LogPosition> {
    public SkipEntry {
      Objects.requireNonNull(index, "index must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks a voter to replace the states of all other peers with its own. See {@code
   * RaftAdmin.repairState}.
   *
   * @param replyTo receives the position of the log entry from which the voter's state is that of
   *     the group, when the voter has stored that state for the other peers
   */
  record RepairState(ActorRef<StatusReply<LogPosition>> replyTo) implements Request<LogPosition> {
    public RepairState {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks the leader for its configuration, which may not be committed yet. A {@link
   * MembershipChange} is based on the version of this configuration.
   */
  record GetMembers(ActorRef<StatusReply<VersionedConfiguration>> replyTo)
      implements Request<VersionedConfiguration> {
    public GetMembers {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks the leader for the format versions of the group and its members.
   *
   * @param finalizing whether to activate the newest version first. If a member does not answer or
   *     does not support that version, the reply is a {@link RaftException.ChangeRefused}
   */
  record Upgrade(boolean finalizing, ActorRef<StatusReply<FormatStatus>> replyTo)
      implements Request<FormatStatus> {
    public Upgrade {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /** Asks any peer to explain why it is making no progress, or only slow progress. */
  record Explain(ActorRef<Explanation> replyTo) implements ClientMessage {
    public Explain {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /** Asks any peer for its status. */
  record GetStatus(ActorRef<RaftStatus> replyTo) implements ClientMessage {
    public GetStatus {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }
}
