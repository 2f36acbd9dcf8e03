package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.RaftException.CommandFailed;

/**
 * Creates the errors for a committed command whose effect all peers reject, for example because the
 * effect would exceed the maximum number of timers (commands that are scheduled for later). The
 * effect is what the command handler returns: the new state, the result, the timer changes and the
 * values to publish to subscribers.
 *
 * <p>A rejected command stays in the log, and each replay of the log decides again whether to
 * reject it. The decision must therefore not depend on a serializer. Otherwise a later release
 * could add or change a serializer, and the command would take effect during a replay although its
 * caller was told that it had failed.
 *
 * <p>Release 0.3.0 of this library did reject an effect whose timer commands or published values
 * could not be serialized. To reproduce these outcomes, a replay still makes these checks for each
 * command that a leader running 0.3.0 appended to the log.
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
