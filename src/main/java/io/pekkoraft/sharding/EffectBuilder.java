package io.pekkoraft.sharding;

import java.util.List;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * An effect that has its events but no reply yet. Complete it with {@link #thenReply} or {@link
 * #thenNoReply()}.
 */
public final class EffectBuilder<Event, State> {
  private final List<Event> events;

  EffectBuilder(List<Event> events) {
    this.events = events;
  }

  /**
   * Replies when the events are committed.
   *
   * @param reply creates the reply from the state after the events
   */
  public <Reply> ReplyEffect<Event, State> thenReply(
      ActorRef<Reply> replyTo, Function<State, Reply> reply) {
    return new ReplyEffect<>(events, state -> replyTo.tell(reply.apply(state)));
  }

  /** Completes the effect without a reply. */
  public ReplyEffect<Event, State> thenNoReply() {
    return new ReplyEffect<>(events, state -> {});
  }
}
