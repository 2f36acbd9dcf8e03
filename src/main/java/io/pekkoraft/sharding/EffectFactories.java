package io.pekkoraft.sharding;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/** Creates the effects of a command handler; see {@link RaftEntity#Effect()}. */
public final class EffectFactories<Event, State> {
  EffectFactories() {}

  /** Persists an event in the entity's group. */
  public EffectBuilder<Event, State> persist(Event event) {
    return new EffectBuilder<>(List.of(event));
  }

  /** Persists several events atomically. */
  public EffectBuilder<Event, State> persist(List<? extends Event> events) {
    return new EffectBuilder<>(List.copyOf(events));
  }

  /** Persists nothing. */
  public EffectBuilder<Event, State> none() {
    return new EffectBuilder<>(List.of());
  }

  /**
   * Persists nothing, and replies after a quorum has confirmed that the handler's state is current
   * (a linearizable read).
   */
  public <Reply> ReplyEffect<Event, State> reply(ActorRef<Reply> replyTo, Reply reply) {
    return none().thenReply(replyTo, state -> reply);
  }

  /** Persists nothing and does not reply. */
  public ReplyEffect<Event, State> noReply() {
    return none().thenNoReply();
  }
}
