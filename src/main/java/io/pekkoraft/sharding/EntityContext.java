package io.pekkoraft.sharding;

import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.DoNotInherit;
import org.slf4j.Logger;

/**
 * The identity and the surroundings of an entity, passed to the factory of {@link Entity#of}. The
 * methods have the names of those in Pekko's {@code EntityContext} and {@code ActorContext}.
 */
@DoNotInherit
public interface EntityContext<Command> {
  /** The key that was passed to {@link Entity#of}. */
  EntityTypeKey<Command> getEntityTypeKey();

  /** The id that was passed to {@code entityRefFor}; unique within the type. */
  String getEntityId();

  /** The actor system of the node on which this instance runs. */
  ActorSystem<?> getSystem();

  /** The logger {@code io.pekkoraft.entity.TYPE}, with the name of the entity's type. */
  Logger getLog();

  /**
   * The sequence number of the entity's last event; 0 before the first. In the event handler, it is
   * the number of the event being applied. Call it only from handlers and their callbacks.
   */
  long lastSequenceNumber();
}
