package io.pekkoraft.internal.cluster.placement.plan;

/**
 * A marker interface for the data that is serialized with {@code PlacementSerializer}, such as the
 * {@link PlacementTable}, which records where each Raft group has its replicas.
 */
public interface PlacementSerializable {}
