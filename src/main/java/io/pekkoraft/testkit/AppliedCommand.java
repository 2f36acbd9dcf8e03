package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.Effect;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.util.Optional;

/**
 * Records how a command was applied by the first peer that applied it in a simulation. {@link
 * Oracles}, which checks the invariants of a simulated run, passes this record to the checks that
 * follow the Raft log command by command.
 *
 * @param timer the log entry of the timer that issued the command, or empty if a client proposed
 *     the command. A state machine starts a timer to have a command applied later
 * @param effect the effect that the command handler returned, or empty if the handler failed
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
