package io.pekkoraft;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request to a Raft group, or to the event store, which keeps the data of Pekko
 * Persistence in Raft groups. A <em>peer</em> is one member of a group.
 *
 * <p>The subclass indicates whether the request took effect, and therefore whether it is safe to
 * retry:
 *
 * <ul>
 *   <li>{@link NotLeader}, {@link Overloaded}, {@link CommandRefused} and {@link ChangeRefused}:
 *       the request had no effect. This does not apply to a {@code ChangeRefused} with the reason
 *       {@code FAILED}, whose change may have been carried out in part.
 *   <li>{@link OutcomeUnknown}: the request may or may not have taken effect.
 *   <li>{@link CommandFailed}: the request failed without changing the state, usually because the
 *       application's code threw an exception.
 *   <li>{@link ResultLost}: the request was executed, but its result is not available.
 *   <li>{@link SessionExpired}: this attempt had no effect, but an earlier attempt to send the same
 *       command may have taken effect.
 *   <li>{@link SubscriptionFailed}: a stream of {@linkplain Notification notifications}, which
 *       carry the values that commands publish, cannot continue.
 * </ul>
 *
 * New versions may add subclasses and reasons, so code that distinguishes them needs a default
 * branch.
 */
public abstract sealed class RaftException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private RaftException(String message, @Nullable Throwable cause) {
    // Do not fill in the stack trace, because these exceptions are sent as replies, and a stack
    // trace would cost more than the request itself.
    super(message, cause, false, false);
  }

  /**
   * Indicates that no leader served the request. The request had no effect. Send it again to {@link
   * #leader()}, or retry shortly if no leader is known.
   */
  public static final class NotLeader extends RaftException {
    private static final long serialVersionUID = 1L;

    // This field is transient because Optional is not Serializable, so it is null after Java
    // deserialization.
    private final transient @Nullable Optional<PeerId> leader;

    /**
     * Creates the exception with a message that names {@code leader}. Pass an empty value if the
     * leader is unknown.
     */
    public NotLeader(Optional<PeerId> leader) {
      this(
          leader
              .map(id -> "The peer is not the leader; the leader is " + id + ".")
              .orElse("The peer is not the leader and knows no leader; try again shortly."),
          leader);
    }

    /**
     * Creates the exception with the given message. Pass an empty {@code leader} if the leader is
     * unknown.
     */
    public NotLeader(String message, Optional<PeerId> leader) {
      super(message, null);
      this.leader = leader;
    }

    /**
     * Returns the peer to which the request should be sent next, or empty if that peer is unknown.
     */
    public Optional<PeerId> leader() {
      return leader == null ? Optional.empty() : leader;
    }
  }

  /**
   * Indicates that an operation on the group itself, such as a membership change, was rejected or
   * has failed. The operation had no effect, unless the reason is {@link Reason#FAILED}.
   */
  public static final class ChangeRefused extends RaftException {
    private static final long serialVersionUID = 1L;
    private final Reason reason;

    /** The reason why an operation on the group was rejected. */
    public enum Reason {
      /**
       * The group has no such peer, the peer cannot be reached from this actor system, or it cannot
       * be the target of this operation.
       */
      NO_SUCH_PEER,
      /** Another operation is in progress. Retry when that operation has finished. */
      IN_PROGRESS,
      /** The operation took too long and was aborted. */
      TIMED_OUT,
      /**
       * The operation was attempted and failed, as the message describes. It may have been carried
       * out in part, as when the deletion of a group does not finish.
       */
      FAILED,
      /**
       * A peer does not respond or cannot serve the request yet, for example because it has only
       * just been elected leader. Retry shortly, unless the message names a cause that you must
       * correct first, such as a full disk.
       */
      NOT_READY,
      /**
       * The request is based on outdated information. Read the current state before the next
       * attempt.
       */
      OUTDATED,
      /** The request is invalid, as the message describes. */
      MALFORMED,
      /** The request adds a peer as a voter or a learner, but the peer already has that status. */
      ALREADY_MEMBER,
      /**
       * Too few voters respond to the leader, so the group would not be able to commit the change.
       */
      NO_QUORUM,
      /** The change would leave no voters. */
      NO_VOTER_LEFT,
      /** The change would make more than {@code Configuration.MAX_PEERS} peers receive the log. */
      TOO_MANY_PEERS
    }

    /** Creates the exception. The message should explain what the operator can do. */
    public ChangeRefused(Reason reason, String message) {
      super(message, null);
      this.reason = reason;
    }

    /**
     * Returns the reason why the operation was rejected. {@code IN_PROGRESS} and {@code NOT_READY}
     * are normally temporary conditions, so a later retry may succeed.
     */
    public Reason reason() {
      return reason;
    }
  }

  /**
   * Indicates that the request cannot be served at present, for the reason given in the message.
   * The request had no effect. Retry later, unless the message names a cause that you must correct
   * first. For example, the group may be unable to take snapshots, or the cluster may have been
   * closed for writes so that another cluster can take over.
   */
  public static final class Overloaded extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message should explain why the request cannot be served. */
    public Overloaded(String message) {
      super(message, null);
    }
  }

  /**
   * Indicates that a command or read was rejected for the given {@link #reason()}. The request had
   * no effect.
   */
  public static final class CommandRefused extends RaftException {
    private static final long serialVersionUID = 1L;
    private final Reason reason;

    /** The reason why a command or read was rejected. */
    public enum Reason {
      /**
       * The request, or the events or state that result from it, exceed a size limit, such as
       * {@code pekko-raft.proposals.max-command-size} or the maximum length of a persistence id or
       * tag. The exception's message states the limit.
       */
      TOO_LARGE,
      /**
       * The request, or an event or state that results from it, cannot be serialized or
       * deserialized. This reason is also used if the group's log is full because its state cannot
       * be serialized into a snapshot.
       */
      NOT_SERIALIZABLE,
      /**
       * Some stored data of an entity or a projection in the event store is missing, as the message
       * describes. Requests that do not need this data are not affected.
       */
      RECOVERY_FAILED,
      /**
       * A disk of the event store is nearly full. The event store still serves reads, and requests
       * that delete data.
       */
      DISK_FULL,
      /**
       * The cluster has evicted this node, that is, it has decided that the node must leave the
       * Pekko Cluster. The event store rejects the node's writes until its process restarts.
       */
      EVICTED,
      /** The read requires an index that the group has not reached. */
      NO_SUCH_INDEX,
      /**
       * {@code RaftGroup.localState} was called on a node that runs no peer of the group, or a
       * handler has changed the state in place although the state cannot be frozen.
       */
      NO_LOCAL_STATE,
      /**
       * The addresses of a client from {@code RaftClient.connect} lead to another group than the
       * one that it first reached, for example after a restore. That group may lack acknowledged
       * writes. To use it, discard what you have read, and connect a new client.
       */
      OTHER_GROUP,
      /** The command is {@linkplain Command#onlyForTimers only for timers}. */
      TIMER_COMMAND
    }

    /** Creates the exception without a cause. */
    public CommandRefused(Reason reason, String message) {
      this(reason, message, null);
    }

    /** Creates the exception with a cause, such as the exception that the serializer threw. */
    public CommandRefused(Reason reason, String message, @Nullable Throwable cause) {
      super(message, cause);
      this.reason = reason;
    }

    /**
     * Returns the reason for the rejection, which indicates what must be corrected before the
     * request is sent again.
     */
    public Reason reason() {
      return reason;
    }
  }

  /**
   * Indicates that the request may or may not have taken effect. If the request has not taken
   * effect yet, it may still do so later.
   */
  public static final class OutcomeUnknown extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message should explain why no reply has arrived. */
    public OutcomeUnknown(String message) {
      super(message, null);
    }
  }

  /**
   * Indicates that the request failed without changing the state. Usually the application's code,
   * such as a command or query handler, has thrown an exception. The exception also occurs, for
   * example, if the command would exceed a limit on timers, if all peers skipped the command, or if
   * the event store cannot read a stored record.
   */
  public static final class CommandFailed extends RaftException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception with a cause, such as the exception that the application's code threw.
     */
    public CommandFailed(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * Indicates that the client session, which the group uses to detect duplicate commands, has
   * expired, was closed, or was never opened (Ongaro's Raft thesis §6.3). This attempt had no
   * effect, but an earlier attempt to send the same command may have taken effect.
   */
  public static final class SessionExpired extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message should explain what the client can do. */
    public SessionExpired(String message) {
      super(message, null);
    }
  }

  /**
   * Indicates that the request was executed, but its result cannot be returned. If the request was
   * a command, do not send it again, because it would be executed twice.
   */
  public static final class ResultLost extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message should explain why the result is missing. */
    public ResultLost(String message) {
      super(message, null);
    }
  }

  /**
   * Indicates that a subscription to published values has failed. A subscription fails instead of
   * skipping values, so the notifications that were delivered before the failure have no gap.
   */
  public static final class SubscriptionFailed extends RaftException {
    private static final long serialVersionUID = 1L;
    private final Reason reason;

    /**
     * The reason why a subscription has failed. Whatever the reason, the subscriber can read the
     * current state with {@code RaftGroup.readWithIndex} and subscribe again after the returned
     * index.
     */
    public enum Reason {
      /**
       * The peers do not have the values that the subscriber needs next. For example, the
       * subscriber was too slow or subscribed too late, or the values were too large or could not
       * be serialized.
       */
      VALUES_DISCARDED,
      /**
       * The group was restored from a backup, recovered from a lost quorum, or deleted and created
       * again, so the index after which the subscriber wants to continue refers to a different log.
       */
      OTHER_GROUP,
      /** The group has not reached the index after which the subscription should begin. */
      NO_SUCH_INDEX,
      /**
       * No peer has served the subscription in time, or the subscriber's actor system is
       * terminating. Once a subscription has started, the time limit is 30 seconds. The subscriber
       * can resume after the index of the last notification that it received.
       */
      UNAVAILABLE,
      /**
       * The subscription was rejected when it started, because the actor system or the peer has
       * reached its limit of 4096 subscriptions.
       */
      TOO_MANY_SUBSCRIBERS,
      /** The subscriber's node cannot deserialize a published value. */
      NOT_DESERIALIZABLE
    }

    /** Creates the exception. The message should explain how the subscriber can continue. */
    public SubscriptionFailed(Reason reason, String message) {
      super(message, null);
      this.reason = reason;
    }

    /**
     * Returns the reason for the failure, which indicates whether the subscription can be resumed
     * or the subscriber must first read the state again.
     */
    public Reason reason() {
      return reason;
    }
  }
}
