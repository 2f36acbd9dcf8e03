/**
 * A node of a Pekko Cluster that runs Raft groups. {@code ClusterNode} connects the placement
 * (which assigns replicas to nodes), the downing provider, the exchange of clock readings and the
 * health checks. The other classes check the settings, and prevent a restarted node from forming a
 * second cluster. This package does not depend on the event store.
 */
package io.pekkoraft.internal.cluster.node;
