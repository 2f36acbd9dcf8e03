/**
 * Raft groups on a Pekko Cluster. The package {@code placement} assigns the replicas of each group
 * to nodes, {@code downing} lets a Raft quorum decide which nodes stay in the cluster, and {@code
 * node} starts both on each node. This layer depends only on {@code core}.
 */
package io.pekkoraft.internal.cluster;
