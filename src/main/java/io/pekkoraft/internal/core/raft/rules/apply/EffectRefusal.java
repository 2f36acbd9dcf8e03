package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;

/** The errors for a committed command whose effect all peers refuse. */
final class EffectRefusal {
  private EffectRefusal() {}

  static CommandFailed because(String problem) {
    return new CommandFailed(text(problem), null);
  }

  /**
   * The refused command stays in the log. A release that merely adds the serializer would let it
   * take effect on the peers that replay it, and not on those that have a later snapshot.
   */
  static CommandFailed forLackOfSerializer(String problem, Object value, ApplicationFailure cause) {
    return new CommandFailed(
        text(problem)
            + ". "
            + adviceFor(value)
            + ". That changes what commands in the log do. So if the group's data is to be kept,"
            + " raise the version of the state machine, and let the handler throw for this command"
            + " under the former version. Cause: "
            + cause.getMessage(),
        cause.getCause());
  }

  static String adviceFor(Object value) {
    return "Let "
        + value.getClass().getName()
        + " implement CborSerializable, or bind a serializer";
  }

  private static String text(String problem) {
    return "The command had no effect, because " + problem;
  }
}
