package io.pekkoraft.internal.core.transport.request;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.RaftException.SubscriptionFailed;
import java.util.Arrays;
import java.util.Optional;

/**
 * The form in which a {@link RaftException} is sent to another node. The cause of the exception is
 * not sent.
 *
 * @param leader the leader that a {@link NotLeader} names; otherwise empty
 * @param reason the name of the exception's {@code Reason} constant, or empty if the exception type
 *     has no such enum
 */
public record SerializedRaftException(
    Type type, String message, Optional<PeerId> leader, Optional<String> reason) {
  public enum Type {
    NOT_LEADER(NotLeader.class),
    CHANGE_REFUSED(ChangeRefused.class),
    OVERLOADED(Overloaded.class),
    COMMAND_REFUSED(CommandRefused.class),
    OUTCOME_UNKNOWN(OutcomeUnknown.class),
    COMMAND_FAILED(CommandFailed.class),
    SESSION_EXPIRED(SessionExpired.class),
    RESULT_LOST(ResultLost.class),
    SUBSCRIPTION_FAILED(SubscriptionFailed.class);

    private final Class<?> exceptionClass;

    Type(Class<?> exceptionClass) {
      this.exceptionClass = exceptionClass;
    }
  }

  /**
   * Converts an exception to its serialized form. An exception that is not a {@link RaftException}
   * is given the type {@code OUTCOME_UNKNOWN}.
   */
  public static SerializedRaftException of(Throwable failure) {
    var type =
        Arrays.stream(Type.values())
            .filter(candidate -> candidate.exceptionClass.isInstance(failure))
            .findFirst();
    return new SerializedRaftException(
        type.orElse(Type.OUTCOME_UNKNOWN),
        type.isPresent() ? String.valueOf(failure.getMessage()) : failure.toString(),
        failure instanceof NotLeader notLeader ? notLeader.leader() : Optional.empty(),
        reasonOf(failure).map(Enum::name));
  }

  private static Optional<Enum<?>> reasonOf(Throwable failure) {
    if (failure instanceof ChangeRefused refused) {
      return Optional.of(refused.reason());
    }
    if (failure instanceof SubscriptionFailed failed) {
      return Optional.of(failed.reason());
    }
    return failure instanceof CommandRefused refused
        ? Optional.of(refused.reason())
        : Optional.empty();
  }

  /**
   * Recreates the exception. If its {@code Reason} constant is not defined in this version of the
   * library, the result is an {@link OutcomeUnknown}.
   */
  public RaftException asException() {
    return switch (type) {
      case NOT_LEADER -> new NotLeader(message, leader);
      case CHANGE_REFUSED ->
          parseReason(ChangeRefused.Reason.values())
              .<RaftException>map(parsedReason -> new ChangeRefused(parsedReason, message))
              .orElseGet(this::unknownReasonError);
      case COMMAND_REFUSED ->
          parseReason(CommandRefused.Reason.values())
              .<RaftException>map(parsedReason -> new CommandRefused(parsedReason, message))
              .orElseGet(this::unknownReasonError);
      case SUBSCRIPTION_FAILED ->
          parseReason(SubscriptionFailed.Reason.values())
              .<RaftException>map(parsedReason -> new SubscriptionFailed(parsedReason, message))
              .orElseGet(this::unknownReasonError);
      case OVERLOADED -> new Overloaded(message);
      case OUTCOME_UNKNOWN -> new OutcomeUnknown(message);
      case COMMAND_FAILED -> new CommandFailed(message, null);
      case SESSION_EXPIRED -> new SessionExpired(message);
      case RESULT_LOST -> new ResultLost(message);
    };
  }

  private <R extends Enum<R>> Optional<R> parseReason(R[] knownReasons) {
    return Arrays.stream(knownReasons)
        .filter(candidate -> reason.equals(Optional.of(candidate.name())))
        .findFirst();
  }

  private OutcomeUnknown unknownReasonError() {
    return new OutcomeUnknown(
        "The request was refused for a reason that this node does not know ("
            + reason.orElse("none given")
            + "). If the other node has a newer version, upgrade this node too. The other node's"
            + " error message was: "
            + message);
  }
}
