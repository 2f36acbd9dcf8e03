package io.pekkoraft.tool.demo;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Prints the events of the peers on the console. The printer prints nothing until it receives
 * {@link Begin}, so that the demo's startup banner comes first. Until then it stashes up to {@value
 * #MAX_STASHED} lines and drops any further ones.
 */
final class RaftEventPrinter {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);
  private static final int MAX_STASHED = 1000;

  private RaftEventPrinter() {}

  sealed interface Message {}

  /** Tells the printer that the banner has been printed. */
  record Begin() implements Message {}

  /** The line for an event; empty if the event is not printed. */
  record Received(Optional<String> line) implements Message {}

  /**
   * @param toLine returns the line for an event, or empty for events that are not printed
   */
  static Behavior<Message> create(
      Consumer<String> console, Function<RaftEvent, Optional<String>> toLine) {
    return Behaviors.setup(
        context -> {
          var adapter =
              context.messageAdapter(
                  RaftEvent.class,
                  event ->
                      new Received(
                          toLine
                              .apply(event)
                              .map(line -> LocalTime.now().format(TIME) + "  " + line)));
          context
              .getSystem()
              .eventStream()
              .tell(new EventStream.Subscribe<>(RaftEvent.class, adapter));
          return waitingForBegin(console);
        });
  }

  private static Behavior<Message> waitingForBegin(Consumer<String> console) {
    return Behaviors.withStash(
        MAX_STASHED,
        stash ->
            Behaviors.receive(Message.class)
                .onMessage(
                    Received.class,
                    received -> {
                      if (received.line().isPresent() && !stash.isFull()) {
                        stash.stash(received);
                      }
                      return Behaviors.same();
                    })
                .onMessage(Begin.class, begin -> stash.unstashAll(printing(console)))
                .build());
  }

  private static Behavior<Message> printing(Consumer<String> console) {
    return Behaviors.receive(Message.class)
        .onMessage(
            Received.class,
            received -> {
              received.line().ifPresent(console);
              return Behaviors.same();
            })
        .build();
  }

  static String line(RaftEvent event) {
    return event instanceof RoleChanged changed
        ? line(changed)
        : event.peer() + " " + event.description();
  }

  private static String line(RoleChanged changed) {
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
