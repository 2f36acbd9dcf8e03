/**
 * A node of a Pekko Cluster that runs Raft groups. {@code ClusterNode} connects the placement
 * (which assigns replicas to nodes), the downing provider, the comparison of the nodes' clocks and
 * the health checks. The package also checks the settings, and prevents a restarted node from
 * forming a second cluster. It does not depend on the event store (this library's replicated
 * journal).
 */
package io.pekkoraft.internal.cluster.node;
