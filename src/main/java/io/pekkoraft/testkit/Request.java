package io.pekkoraft.testkit;

import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.testkit.linearizability.History;
import org.apache.pekko.pattern.StatusReply;

/**
 * A command or query that a client has sent in a simulation, together with its outcome. Methods
 * such as {@link Cluster#propose} return a request without waiting for the reply. The test then
 * advances virtual time and checks {@link #outcome}.
 *
 * @param <R> the type of the result
 */
public final class Request<R> {
  private final Object message;
  private final Node process;
  private final History.Call call;
  private StatusReply<R> reply;

  /**
   * Creates a request that has not been answered yet.
   *
   * @param process the process of the client that sends the request or, if the test sends the
   *     request directly to a peer, the process of that peer. If the process is killed before the
   *     reply arrives, the outcome is unknown. The value is null if the test cannot pass the
   *     request to that peer, in which case {@link #answered} must be called immediately after this
   *     constructor
   */
  Request(Object message, Node process, History.Call call) {
    this.message = message;
    this.process = process;
    this.call = call;
  }

  /** The outcome of a request, from the client's point of view. */
  public enum Outcome {
    /** No reply has arrived yet. */
    PENDING,
    /** The request has succeeded, and its result has arrived. */
    DONE,
    /** The request was rejected or has failed, and has definitely had no effect. */
    REFUSED,
    /** The client has no result, but the command may have taken effect or may still do so. */
    UNKNOWN
  }

  void answered(StatusReply<R> received) {
    if (reply != null) {
      throw new AssertionError("Two replies to " + message + ": " + reply + " and " + received);
    }
    reply = received;
    requireSerializable();
    switch (outcome()) {
      case DONE -> call.returned(result());
      case REFUSED -> call.refused();
      default -> call.unknown();
    }
  }

  /**
   * Fails the run if the request was rejected because a value cannot be serialized. That value is
   * normally the command. Without this check, the test would only see that the group makes no
   * progress.
   */
  private void requireSerializable() {
    if (reply.isError()
        && reply.getError() instanceof CommandRefused refused
        && refused.reason() == CommandRefused.Reason.NOT_SERIALIZABLE) {
      throw new AssertionError(message.getClass().getName() + ": " + refused.getMessage());
    }
  }

  /** Returns the {@link io.pekkoraft.Command} or {@link Query} that was sent. */
  public Object message() {
    return message;
  }

  /** Returns true if {@link #message} is a query, and false if it is a command. */
  public boolean isRead() {
    return message instanceof Query;
  }

  /**
   * Returns the outcome so far. A pending request makes progress only while the test runs the
   * simulation, for example with {@link Cluster#runFor}.
   */
  public Outcome outcome() {
    if (reply == null) {
      return process.isAlive() ? Outcome.PENDING : Outcome.UNKNOWN;
    }
    if (reply.isSuccess()) {
      return Outcome.DONE;
    }
    return reply.getError() instanceof RaftException.OutcomeUnknown
            || reply.getError() instanceof RaftException.ResultLost
        ? Outcome.UNKNOWN
        : Outcome.REFUSED;
  }

  /**
   * Returns the result that the state machine produced for this request.
   *
   * @throws IllegalStateException if the outcome is not {@link Outcome#DONE}
   */
  public R result() {
    if (outcome() != Outcome.DONE) {
      throw new IllegalStateException("The request has no result: " + this);
    }
    return reply.getValue();
  }

  @Override
  public String toString() {
    return (isRead() ? "read " : "")
        + message
        + ": "
        + outcome()
        + (reply != null && reply.isError() ? ", " + reply.getError().getMessage() : "");
  }
}
