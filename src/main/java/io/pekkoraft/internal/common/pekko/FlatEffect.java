package io.pekkoraft.internal.common.pekko;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.persistence.typed.internal.Callback;
import org.apache.pekko.persistence.typed.internal.CompositeEffect;
import org.apache.pekko.persistence.typed.internal.EffectImpl;
import org.apache.pekko.persistence.typed.internal.Persist;
import org.apache.pekko.persistence.typed.internal.PersistAll;
import org.apache.pekko.persistence.typed.internal.PersistNothing$;
import org.apache.pekko.persistence.typed.internal.SideEffect;
import org.apache.pekko.persistence.typed.internal.Stop$;
import org.apache.pekko.persistence.typed.internal.Unhandled$;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EffectBuilder;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The parts of a Pekko {@link Effect}. Pekko has no public way to take an effect apart, so this
 * class reads Pekko's internal classes. An effect that it does not know fails the command.
 */
public final class FlatEffect<Event, State> {
  private final List<SideEffect<State>> sideEffects = new ArrayList<>(2);
  private final Object main;
  private final List<Event> events;

  private static final class Delete<Event, State> extends EffectImpl<Event, State> {}

  @SuppressWarnings("unchecked") // All parts of an effect have its types of events and states.
  public FlatEffect(Effect<Event, State> effect) {
    Object part = Objects.requireNonNull(effect, "The command handler must not return null.");
    while (part instanceof CompositeEffect<?, ?>) {
      var composite = (CompositeEffect<Event, State>) part;
      sideEffects.addAll(0, CollectionConverters.asJava(composite._sideEffects()));
      part = composite.persistingEffect();
    }
    main = part;
    if (main instanceof Persist<?, ?> one) {
      events = List.of((Event) one.event());
    } else if (main instanceof PersistAll<?, ?> all) {
      events = (List<Event>) List.copyOf(CollectionConverters.asJava(all.events()));
    } else if (main instanceof PersistNothing$ || isUnhandled() || deletes()) {
      events = List.of();
    } else {
      throw new UnsupportedOperationException(
          "A RaftEntity is not an actor, and does not support the effect "
              + main
              + ". Keep postponed work in the state, or reply with an error.");
    }
  }

  /** An effect that Pekko does not have, to which callbacks can be added as to any other. */
  public static <Event, State> EffectBuilder<Event, State> delete() {
    return new Delete<>();
  }

  public List<Event> events() {
    return events;
  }

  /** Whether the effect is {@code persist(event)}, as opposed to {@code persist(list)}. */
  public boolean isSingleEvent() {
    return main instanceof Persist;
  }

  public boolean isUnhandled() {
    return main instanceof Unhandled$;
  }

  public boolean deletes() {
    return main instanceof Delete;
  }

  public boolean writes() {
    return deletes() || !events.isEmpty();
  }

  /** Whether the instance is discarded after this effect. */
  public boolean stops() {
    return deletes() || sideEffects.contains(Stop$.MODULE$);
  }

  /** Runs the functions of {@code thenRun} and {@code thenReply} in their order. */
  public void runCallbacks(State state) {
    for (var sideEffect : sideEffects) {
      if (sideEffect instanceof Callback<State> callback) {
        callback.sideEffect().apply(state);
      }
    }
  }
}
