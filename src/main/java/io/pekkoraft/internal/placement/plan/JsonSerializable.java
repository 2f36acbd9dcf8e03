package io.pekkoraft.internal.placement.plan;

/** Marks the types that are serialized as JSON. */
public interface JsonSerializable {}
