package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.transport.request.ControlMessageFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what an outside client learns from an error. The type and the reason always reach the
 * client. The message does so only if it concerns the client's own request, because other messages
 * can contain file paths, the node's exceptions or the commands of other clients.
 */
final class ErrorRedaction {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorRedaction.class);
  private static final String DETAILS = " The status and the log of the node have the details.";

  private ErrorRedaction() {}

  static RaftException redact(Throwable failure) {
    return switch (failure) {
      case CommandFailed own -> own;
      case SubscriptionFailed own -> own;
      case SessionExpired own -> own;
      case NotLeader own when MachineVersion.isMismatch(String.valueOf(own.getMessage())) -> own;
      case NotLeader other -> new NotLeader(other.leader());
      case CommandRefused refused ->
          switch (refused.reason()) {
            case TOO_LARGE, NO_SUCH_INDEX -> refused;
            case NOT_SERIALIZABLE ->
                replace(
                    failure,
                    "The request had no effect. Check that the node has its class, with the same"
                        + " fields and serializer, and that it is not sent with Java"
                        + " serialization.");
            default -> replace(failure, "The request had no effect: " + refused.reason() + ".");
          };
      case Overloaded _ ->
          replace(failure, "The group accepts no requests at the moment. This one had no effect.");
      case ResultLost _ ->
          replace(failure, "The request was executed, but its result can't be sent.");
      default -> replace(failure, "The request has no result, but may have taken effect.");
    };
  }

  private static RaftException replace(Throwable failure, String message) {
    LOG.debug("A request of an outside client has failed", failure);
    return ControlMessageFormat.withMessage(failure, message + DETAILS);
  }
}
