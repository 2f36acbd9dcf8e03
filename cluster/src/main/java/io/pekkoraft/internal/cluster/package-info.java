/**
 * Runs Raft groups on a Pekko Cluster. The package {@code placement} assigns the replicas of each
 * group to nodes. The package {@code downing} lets a Raft quorum decide which nodes stay in the
 * cluster. The package {@code node} starts the placement on each node, and connects it to the
 * downing provider. Of the other internal packages, this package depends only on {@code core}.
 */
package io.pekkoraft.internal.cluster;
