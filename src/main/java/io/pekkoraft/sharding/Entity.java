package io.pekkoraft.sharding;

import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.util.Objects;
import java.util.function.Function;

/** Defines a type of entities, for {@link RaftSharding#init}. */
public final class Entity<Command> {
  private final EntityTypeKey<Command> typeKey;
  private final Function<EntityContext<Command>, ? extends RaftEntity<Command, ?, ?>> create;

  private Entity(
      EntityTypeKey<Command> typeKey,
      Function<EntityContext<Command>, ? extends RaftEntity<Command, ?, ?>> create) {
    this.typeKey = Objects.requireNonNull(typeKey, "typeKey must not be null");
    this.create = Objects.requireNonNull(create, "create must not be null");
  }

  /**
   * Creates the definition of an entity type, like Pekko's {@code Entity.of}.
   *
   * @param create creates the {@link RaftEntity} for an entity id. The function must be cheap,
   *     because it is called each time the entity is loaded, such as after passivation or a leader
   *     change
   */
  public static <Command> Entity<Command> of(
      EntityTypeKey<Command> typeKey,
      Function<EntityContext<Command>, ? extends RaftEntity<Command, ?, ?>> create) {
    return new Entity<>(typeKey, create);
  }

  /** The name of the type, and the class of its commands. */
  public EntityTypeKey<Command> typeKey() {
    return typeKey;
  }

  /** The function that creates an instance. */
  public Function<EntityContext<Command>, ? extends RaftEntity<Command, ?, ?>> create() {
    return create;
  }
}
