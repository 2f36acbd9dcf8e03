/**
 * Event-sourced entities that are distributed over Raft groups, modeled on Pekko Cluster Sharding.
 * {@code EntityRegion} sends a command to the node that leads the entity's group. There, {@code
 * GroupProcessor} queues it for its entity, and keeps the active entities within their memory.
 */
package io.pekkoraft.internal.entity.region;
