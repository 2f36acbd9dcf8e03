package io.pekkoraft.sharding;

import io.pekkoraft.internal.common.pekko.FlatEffect;
import org.apache.pekko.persistence.typed.javadsl.EffectBuilder;
import org.apache.pekko.persistence.typed.javadsl.EffectFactories;
import org.apache.pekko.persistence.typed.javadsl.ReplyEffect;
import org.jspecify.annotations.Nullable;

/** Creates the effects of a {@link RaftEntity}: those of Pekko, and {@link #delete()}. */
public final class EntityEffects<Event, State extends @Nullable Object>
    extends EffectFactories<Event, State> {
  EntityEffects() {}

  /**
   * Deletes all events and snapshots of the entity, and removes it from memory. Callbacks run after
   * the deletion is committed, and receive the empty state. A later command finds the empty state.
   * Only the last sequence number is kept, so that later events never repeat a number.
   */
  public EffectBuilder<Event, State> delete() {
    return FlatEffect.delete();
  }

  /**
   * Fails the command.
   *
   * @deprecated An entity has no stash. Keep postponed work in the state, or reply with an error.
   */
  @Deprecated
  @Override
  public ReplyEffect<Event, State> stash() {
    return super.stash();
  }
}
