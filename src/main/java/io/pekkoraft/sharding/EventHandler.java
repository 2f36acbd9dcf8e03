package io.pekkoraft.sharding;

/**
 * Computes the state of an entity after an event. The handler runs again for stored events when the
 * entity is loaded, so it must be deterministic and have no side effects. If it throws an exception
 * for a stored event, the entity can't be loaded and its commands are refused.
 */
@FunctionalInterface
public interface EventHandler<State, Event> {
  State apply(State state, Event event);
}
