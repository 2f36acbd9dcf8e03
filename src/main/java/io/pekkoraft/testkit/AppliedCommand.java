package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.Effect;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.util.Optional;

/**
 * A command as the first peer has applied it.
 *
 * @param timer the timer that has applied it; empty if a client has proposed it
 * @param effect empty if the handler has failed, or its effect was refused
 */
record AppliedCommand(
    CommandContext context,
    Command<?> command,
    Optional<TimerEntry> timer,
    Optional<Effect<?, ?>> effect) {
  @Override
  public String toString() {
    return command
        + " at index "
        + context.index()
        + timer.map(fired -> ", by the timer " + fired.name()).orElse("");
  }
}
