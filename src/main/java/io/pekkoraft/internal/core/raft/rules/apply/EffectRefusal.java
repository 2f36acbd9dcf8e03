package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.RaftException.CommandFailed;

/**
 * The errors for a committed command whose effect all peers refuse.
 *
 * <p>A refused command stays in the log, and each replay decides again whether to refuse it. The
 * reason must therefore not depend on a serializer: a later release may add or change one, and the
 * command would take effect although its caller was told otherwise. Release 0.3.0 did refuse
 * effects for such reasons, so they still apply to its commands.
 */
final class EffectRefusal {
  private EffectRefusal() {}

  static CommandFailed because(String problem) {
    return new CommandFailed("The command had no effect, because " + problem, null);
  }

  static String adviceFor(Object value) {
    return "Let "
        + value.getClass().getName()
        + " implement CborSerializable, or bind a serializer";
  }
}
