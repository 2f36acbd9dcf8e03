/**
 * Provides a wall-clock time on which the nodes of a cluster agree, so that one wrong clock does no
 * harm. Start with {@code ClusterClock}, which returns the current time and whether that time can
 * be trusted. {@code LogicalClock} is a Lamport clock that orders writes instead of dating them.
 *
 * <p>The Raft algorithm itself uses neither clock. The package performs no I/O.
 * docs/internals/decisions.md gives the reasons for the design.
 */
package io.pekkoraft.internal.core.common.clock;
