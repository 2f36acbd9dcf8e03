package io.pekkoraft.sharding;

/** The type and the id of an entity, passed to the factory function of {@link Entity#of}. */
public record EntityContext<Command>(EntityTypeKey<Command> typeKey, String entityId) {}
