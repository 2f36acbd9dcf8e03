/**
 * Event-sourced entities that are distributed over Raft groups, modeled on Pekko Cluster Sharding.
 * {@code EntityRegion} sends a command to the node that leads the entity's group. There, {@code
 * GroupProcessor} queues it for its entity, and keeps the active entities within their memory.
 *
 * <p>May depend on {@code internal.group.client}, {@code internal.entity}, {@code
 * internal.eventstore}, {@code internal.eventstore.replica}, {@code internal.group}, {@code
 * internal.raft.serialization}, {@code internal.placement}, {@code internal.transport}, {@code
 * internal.common.util}, {@code io.pekkoraft.javadsl} and {@code io.pekkoraft.sharding}.
 */
package io.pekkoraft.internal.entity.region;
