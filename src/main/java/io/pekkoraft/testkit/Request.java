package io.pekkoraft.testkit;

import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.testkit.linearizability.History;
import org.apache.pekko.pattern.StatusReply;

/**
 * A command or query that a client sent, and its outcome.
 *
 * @param <R> the type of its result
 */
public final class Request<R> {
  private final Object message;
  private final Node process;
  private final History.Call call;
  private StatusReply<R> reply;

  /**
   * @param process the process to which the test handed the request, or null if the peer can't be
   *     reached. If the process ends before the reply, the outcome is unknown.
   */
  Request(Object message, Node process, History.Call call) {
    this.message = message;
    this.process = process;
    this.call = call;
  }

  /** The outcome of a request, as the client knows it. */
  public enum Outcome {
    /** No reply has arrived yet. */
    PENDING,
    /** The result has arrived. */
    DONE,
    /** The command has certainly had no effect. */
    REFUSED,
    /** The command may have taken effect, or may still do so. */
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
   * Fails the run if the command has no serializer. Otherwise the test would only see that the
   * group makes no progress.
   */
  private void requireSerializable() {
    if (reply.isError()
        && reply.getError() instanceof CommandRefused refused
        && refused.reason() == CommandRefused.Reason.NOT_SERIALIZABLE) {
      throw new AssertionError(message.getClass().getName() + ": " + refused.getMessage());
    }
  }

  /** The {@link io.pekkoraft.Command} or {@link Query}. */
  public Object message() {
    return message;
  }

  /** Whether {@link #message} is a query. */
  public boolean isRead() {
    return message instanceof Query;
  }

  /** The outcome so far. Virtual time must advance for it to change. */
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
   * The state machine's result.
   *
   * @throws IllegalStateException unless the outcome is {@link Outcome#DONE}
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
