/**
 * Keeps the nodes that share a placement table in the same Pekko Cluster. The placement table
 * records which nodes hold the replicas of each Raft group. Two separate clusters would run the
 * application's singletons and shards twice. The classes here decide when a node joins a cluster or
 * forms a new one, and describe the membership in the status report for operators.
 *
 * <p>Raft replicas use the library's own transport. Once the first placement table exists, the
 * replicas can therefore run even if their node has not joined a Pekko Cluster.
 */
package io.pekkoraft.internal.cluster.placement.cluster;
