package io.pekkoraft.internal.placement.plan;

/** Marks the types that {@code PlacementSerializer} writes. */
public interface PlacementSerializable {}
