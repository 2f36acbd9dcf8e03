package io.pekkoraft.sharding;

import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.util.Objects;
import java.util.function.Function;

/**
 * Defines a type of entities, for {@link RaftSharding#init}.
 *
 * @param create creates the {@link RaftEntity} for an entity id. The function must be cheap,
 *     because it is called each time the entity is loaded, such as after passivation or a leader
 *     change
 */
public record Entity<Command>(
    EntityTypeKey<Command> typeKey,
    Function<EntityContext<Command>, ? extends RaftEntity<Command, ?, ?>> create) {
  public Entity {
    Objects.requireNonNull(typeKey, "typeKey must not be null");
    Objects.requireNonNull(create, "create must not be null");
  }

  /** Creates the definition of an entity type, like Pekko's {@code Entity.of}. */
  public static <Command> Entity<Command> of(
      EntityTypeKey<Command> typeKey,
      Function<EntityContext<Command>, ? extends RaftEntity<Command, ?, ?>> create) {
    return new Entity<>(typeKey, create);
  }
}
