package io.pekkoraft.sharding;

import io.pekkoraft.internal.common.util.NameRule;
import java.util.Objects;

/**
 * The name of a type of entities, and the class of their commands.
 *
 * @param commands the common supertype of the entities' commands
 * @param name 1 to 64 ASCII letters, digits, {@code .}, {@code -} or {@code _}; neither {@code .}
 *     nor {@code ..}. The name is part of each entity's persistence id, so it must never change
 */
public record EntityTypeKey<Command>(Class<Command> commands, String name) {
  private static final NameRule RULE = new NameRule("The name of an entity type", 64);

  public EntityTypeKey {
    Objects.requireNonNull(commands, "commands must not be null");
    Objects.requireNonNull(name, "name must not be null");
    RULE.require(name);
  }

  /**
   * Creates the key of an entity type.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <Command> EntityTypeKey<Command> create(Class<Command> commands, String name) {
    return new EntityTypeKey<>(commands, name);
  }
}
