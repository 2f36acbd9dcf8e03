/**
 * Entry points for replicated entities: {@code RaftSharding} starts the groups of an entity type,
 * {@code EntityRef} sends commands to an entity, and {@code PlacementAdmin} controls which nodes
 * hold the replicas. The API is modeled on Pekko Cluster Sharding.
 *
 * <p>May depend on {@code internal.entity.region}, {@code internal.group}, {@code
 * internal.common.util}, {@code io.pekkoraft.javadsl}, {@code io.pekkoraft.health} and on the value
 * types in {@code io.pekkoraft} and {@code io.pekkoraft.sharding}.
 */
@NullMarked
package io.pekkoraft.sharding.javadsl;

import org.jspecify.annotations.NullMarked;
