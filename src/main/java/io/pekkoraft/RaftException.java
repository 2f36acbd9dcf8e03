package io.pekkoraft;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a request failed. The type tells whether the request took effect:
 *
 * <ul>
 *   <li>{@link NotLeader}, {@link Overloaded}, {@link CommandRefused} and {@link ChangeRefused}: it
 *       had no effect.
 *   <li>{@link OutcomeUnknown}: it may or may not have taken effect.
 *   <li>{@link CommandFailed}: it failed and did not change the state.
 *   <li>{@link ResultLost}: it was executed, but the result is not available.
 *   <li>{@link SessionExpired}: this attempt had no effect, but an earlier attempt to send the same
 *       command may have taken effect.
 *   <li>{@link SubscriptionFailed}: a stream of notifications can't go on.
 * </ul>
 *
 * <p>New versions may add types and reasons: code that distinguishes them needs a default branch.
 */
public abstract sealed class RaftException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private RaftException(String message, @Nullable Throwable cause) {
    // These exceptions are sent as replies. Filling in a stack trace would cost more than the
    // request itself.
    super(message, cause, false, false);
  }

  /**
   * No leader served the request. The request had no effect; send it again to {@link #leader()}, or
   * try again shortly if no leader is known.
   */
  public static final class NotLeader extends RaftException {
    private static final long serialVersionUID = 1L;

    // Null after Java deserialization. The field is transient because Optional is not Serializable.
    private final transient @Nullable Optional<PeerId> leader;

    /** Creates the error with a message that names {@code leader}, which is empty if unknown. */
    public NotLeader(Optional<PeerId> leader) {
      this(
          leader
              .map(id -> "The peer is not the leader; the leader is " + id + ".")
              .orElse("The peer is not the leader and knows no leader; try again shortly."),
          leader);
    }

    /** Creates the error with another message. */
    public NotLeader(String message, Optional<PeerId> leader) {
      super(message, null);
      this.leader = leader;
    }

    /** The peer to which to send the request next; empty if it is unknown. */
    public Optional<PeerId> leader() {
      return leader == null ? Optional.empty() : leader;
    }
  }

  /**
   * An operation on the group itself, such as a membership change, was refused. It had no effect.
   */
  public static final class ChangeRefused extends RaftException {
    private static final long serialVersionUID = 1L;
    private final Reason reason;

    /** Why the operation was refused. */
    public enum Reason {
      /**
       * The group has no such peer, the peer cannot be reached from this actor system, or it cannot
       * be the target of this operation.
       */
      NO_SUCH_PEER,
      /** Another operation is in progress. Try again when it has ended. */
      IN_PROGRESS,
      /** The operation took too long and was aborted. */
      TIMED_OUT,
      /** The operation was attempted and failed, as the message describes. */
      FAILED,
      /**
       * A peer does not answer, or can't serve the request yet, for example a leader that was
       * elected recently. Try again shortly.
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
      /** Too few voters answer the leader, so the group could not commit the change. */
      NO_QUORUM,
      /** The change would leave no voters. */
      NO_VOTER_LEFT,
      /** More than {@code Configuration.MAX_PEERS} peers would receive the log. */
      TOO_MANY_PEERS
    }

    /** Creates the error. The message says what the operator can do. */
    public ChangeRefused(Reason reason, String message) {
      super(message, null);
      this.reason = reason;
    }

    /** Tells whether to try again: {@code IN_PROGRESS} and {@code NOT_READY} pass by themselves. */
    public Reason reason() {
      return reason;
    }
  }

  /**
   * The request can't be served now, as the message describes. It had no effect. Try again later,
   * unless the message names a cause that you must correct first, such as snapshots that fail, or a
   * cluster that is closed for writes.
   */
  public static final class Overloaded extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the error. The message says why the request can't be served. */
    public Overloaded(String message) {
      super(message, null);
    }
  }

  /** The command or read was refused for the given {@link #reason()}. It had no effect. */
  public static final class CommandRefused extends RaftException {
    private static final long serialVersionUID = 1L;
    private final Reason reason;

    /** Why the command or read was refused. */
    public enum Reason {
      /**
       * The command, or the events or state that result from it, are too large for {@code
       * pekko-raft.proposals.max-command-size} or for a message between nodes.
       */
      TOO_LARGE,
      /**
       * The command, or an event or state that results from it, cannot be serialized or
       * deserialized. Or the group's log is full, because its state cannot be serialized.
       */
      NOT_SERIALIZABLE,
      /**
       * Stored data of an entity is missing, as the message says. Other entities are not affected.
       */
      RECOVERY_FAILED,
      /** A disk of the event store is nearly full. Reads and deletions are still served. */
      DISK_FULL,
      /**
       * The cluster has evicted this node. The event store refuses it until its process restarts.
       */
      EVICTED,
      /** The read requires an index that the group has not reached. */
      NO_SUCH_INDEX
    }

    /** Creates the error without a cause. */
    public CommandRefused(Reason reason, String message) {
      this(reason, message, null);
    }

    /** Creates the error. The cause is, for example, the serializer's exception. */
    public CommandRefused(Reason reason, String message, @Nullable Throwable cause) {
      super(message, cause);
      this.reason = reason;
    }

    /** Tells what to correct before the request is sent again. */
    public Reason reason() {
      return reason;
    }
  }

  /**
   * It is unknown whether the request has taken effect. If it has not, it may still take effect
   * later.
   */
  public static final class OutcomeUnknown extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the error. The message says why no reply has arrived. */
    public OutcomeUnknown(String message) {
      super(message, null);
    }
  }

  /** The application's code failed, or all peers skipped the command. The state has not changed. */
  public static final class CommandFailed extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the error. The cause is the exception of the application's code. */
    public CommandFailed(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * The session has expired, was closed, or was never opened (thesis §6.3). This attempt had no
   * effect. An earlier attempt to send the same command may have taken effect.
   */
  public static final class SessionExpired extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the error. The message says what the client can do. */
    public SessionExpired(String message) {
      super(message, null);
    }
  }

  /**
   * The request was executed, but its result cannot be returned. If it was a command, do not send
   * it again: it would be executed twice.
   */
  public static final class ResultLost extends RaftException {
    private static final long serialVersionUID = 1L;

    /** Creates the error. The message says why the result is missing. */
    public ResultLost(String message) {
      super(message, null);
    }
  }

  /**
   * A subscription can't go on without missing values. The notifications that it has delivered so
   * far have no gap.
   */
  public static final class SubscriptionFailed extends RaftException {
    private static final long serialVersionUID = 1L;
    private final Reason reason;

    /**
     * Why the subscription has failed. After any reason, a subscriber can read the state with
     * {@code readWithIndex}, and subscribe after that index.
     */
    public enum Reason {
      /**
       * The peers lack the subscriber's next values: it was too slow or too late, or the values
       * could not be serialized.
       */
      VALUES_DISCARDED,
      /** The group was restored from a backup, or was deleted and created again. */
      OTHER_GROUP,
      /** The group has not reached the index after which the subscription should begin. */
      NO_SUCH_INDEX,
      /**
       * No peer has served the subscription for 30 s. It may be resumed after the index of its last
       * notification.
       */
      UNAVAILABLE,
      /**
       * The subscription was refused at its start, because the actor system or the peer already has
       * 4096.
       */
      TOO_MANY_SUBSCRIBERS,
      /** The subscriber's node can't deserialize a published value. */
      NOT_DESERIALIZABLE
    }

    /** Creates the error. The message says how the subscriber can go on. */
    public SubscriptionFailed(Reason reason, String message) {
      super(message, null);
      this.reason = reason;
    }

    /** Tells whether the subscription can be resumed, or the state has to be read anew. */
    public Reason reason() {
      return reason;
    }
  }
}
