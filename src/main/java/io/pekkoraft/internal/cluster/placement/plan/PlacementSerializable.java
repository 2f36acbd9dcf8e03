package io.pekkoraft.internal.cluster.placement.plan;

/** Marks the types that {@code PlacementSerializer} writes. */
public interface PlacementSerializable {}
