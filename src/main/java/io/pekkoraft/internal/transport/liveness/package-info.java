/**
 * Detects unreachable nodes, and coalesces the heartbeats that several groups send to one node.
 *
 * <p>May depend on {@code internal.raft.rules.election}, {@code internal.transport} and what it
 * depends on.
 */
package io.pekkoraft.internal.transport.liveness;
