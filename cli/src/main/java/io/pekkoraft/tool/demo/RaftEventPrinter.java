package io.pekkoraft.tool.demo;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Prints the Raft events of a demo's peers, such as role changes, on the console.
 *
 * <p>The peers may start before the demo prints its banner, the introductory text with the server's
 * URLs. To keep the banner ahead of the events, the printer buffers up to {@value #MAX_HELD_BACK}
 * lines until {@link #begin} has printed the banner, and drops any lines that exceed this limit.
 * This class is thread-safe.
 */
final class RaftEventPrinter {
  static final int MAX_HELD_BACK = 1000;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);

  private final Consumer<String> console;
  private final List<String> heldBack = new ArrayList<>();
  private boolean hasBegun;

  RaftEventPrinter(Consumer<String> console) {
    this.console = console;
  }

  /**
   * Subscribes to the Raft events of an actor system, and prints each event with the time at which
   * it was received.
   *
   * @param toLine returns the line to print for an event, or empty to omit the event
   */
  void subscribe(ActorSystem<?> system, Function<RaftEvent, Optional<String>> toLine) {
    Behavior<RaftEvent> printing =
        Behaviors.receiveMessage(event -> {
          toLine.apply(event).ifPresent(line -> print(LocalTime.now().format(TIME) + "  " + line));
          return Behaviors.same();
        });
    var subscriber = system.systemActorOf(printing, "console", Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, subscriber));
  }

  synchronized void print(String line) {
    if (hasBegun) {
      console.accept(line);
    } else if (heldBack.size() < MAX_HELD_BACK) {
      heldBack.add(line);
    }
  }

  synchronized void begin(String banner) {
    console.accept(banner);
    heldBack.forEach(console);
    hasBegun = true;
  }

  /**
   * Returns a line if the event reports that a peer has become the leader, and empty for any other
   * event. A node with many Raft groups uses this format, because printing all their events would
   * flood the console.
   */
  static Optional<String> leaderLine(RaftEvent event) {
    return event instanceof RoleChanged changed && changed.role() == RaftStatus.Role.LEADER
        ? Optional.of(changed.peer() + " leads " + changed.group() + ", term " + changed.term())
        : Optional.empty();
  }

  static Optional<String> line(RaftEvent event) {
    return Optional.of(
        event instanceof RoleChanged changed
            ? roleLine(changed)
            : event.peer() + " " + event.description());
  }

  private static String roleLine(RoleChanged changed) {
    var state =
        switch (changed.role()) {
          case RECOVERING -> "is reading its journal";
          case JOINING -> "belongs to no group yet";
          case FOLLOWER ->
              changed.leader().map(leader -> "follows " + leader).orElse("is waiting for a leader");
          case PRE_CANDIDATE ->
              "becomes a pre-candidate: it hears no leader and asks whether it could win an"
                  + " election";
          case CANDIDATE -> "becomes a candidate";
          case LEADER -> "leads";
        };
    return changed.peer() + " " + state + ", term " + changed.term();
  }
}
