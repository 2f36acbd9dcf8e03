package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.Effect;
import io.pekkoraft.TimerChange;
import io.pekkoraft.internal.core.common.digest.UnspecifiedOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.serialization.Serialization;

/**
 * Checks the commands of timers. A client's command is serialized once, by the leader, but each
 * peer serializes a timer's command itself. All peers must read the same command from their bytes.
 */
final class TimerCommands {
  private TimerCommands() {}

  /** The commands of the timers that an effect starts. */
  static List<Command<?>> of(Effect<?, ?> effect) {
    var commands = new ArrayList<Command<?>>();
    for (var change : effect.timers()) {
      if (change instanceof TimerChange.Start start) {
        commands.add(start.command());
      } else if (change instanceof TimerChange.StartAt start) {
        commands.add(start.command());
      }
    }
    return commands;
  }

  /** Explains why peers could read different copies of a command that has a serializer. */
  static Optional<String> whyCopiesDiffer(Command<?> command, Serialization serialization) {
    return UnspecifiedOrder.findIn(command, serialization.findSerializerFor(command))
        .map(
            path ->
                "The timer's command "
                    + command.getClass().getName()
                    + " has a collection of unspecified order at "
                    + path
                    + ". Each peer serializes that command itself, so its handler could get"
                    + " another order on each peer. Use a List, a TreeSet or a TreeMap instead of"
                    + " Set.of, Map.of, HashSet or HashMap.");
  }
}
