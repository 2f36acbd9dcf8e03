/**
 * The time that the nodes of a cluster share, so that one wrong clock does no harm. Begin with
 * {@code ClusterClock}, which says what time it is and whether that can be trusted. {@code
 * LogicalClock} orders writes instead of dating them. Raft itself uses neither. The package has no
 * I/O; docs/internals/decisions/cluster.md gives the reasons for the design.
 */
package io.pekkoraft.internal.core.common.clock;
