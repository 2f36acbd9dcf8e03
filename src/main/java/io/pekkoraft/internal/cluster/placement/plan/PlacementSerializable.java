package io.pekkoraft.internal.cluster.placement.plan;

/**
 * A marker interface for the placement data that is serialized with {@code PlacementSerializer},
 * such as the {@link PlacementTable}.
 */
public interface PlacementSerializable {}
