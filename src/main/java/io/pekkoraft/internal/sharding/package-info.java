/**
 * Event-sourced entities that are distributed over Raft groups, modeled on Pekko Cluster Sharding.
 * {@code EntityRegion} sends a command to the node that leads the entity's group, {@code
 * EntityProcessor} decides it there (runs the command handler), and {@code EntityStateMachine}
 * stores the result on every peer.
 *
 * <p>Each write names the version of the entity that it was decided on. Peers refuse a write whose
 * version is not the current one, so that a former leader can't overwrite newer events.
 *
 * <p>May depend on {@code internal.client}, {@code internal.runtime}, {@code
 * internal.serialization}, {@code internal.sharding.placement}, {@code internal.transport}, {@code
 * internal.util}, {@code io.pekkoraft.javadsl} and {@code io.pekkoraft.sharding}.
 */
package io.pekkoraft.internal.sharding;
