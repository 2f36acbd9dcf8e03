package io.pekkoraft.sharding;

import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The result of a command handler: the events to persist atomically, and the reply. {@link
 * RaftEntity#Effect()} creates it.
 *
 * @param events empty if the command changes nothing
 * @param reply sends the reply. It is called when the events are committed, with the resulting
 *     state
 */
public record ReplyEffect<Event, State>(List<Event> events, Consumer<State> reply) {
  public ReplyEffect {
    events = List.copyOf(events);
    Objects.requireNonNull(reply, "reply must not be null; use thenNoReply() if there is none");
  }
}
