/**
 * Raft groups on a Pekko Cluster. The package {@code placement} assigns the replicas of each group
 * to nodes, and {@code downing} lets a Raft quorum decide which nodes stay in the cluster. This
 * layer depends only on {@code core}.
 */
package io.pekkoraft.internal.cluster;
