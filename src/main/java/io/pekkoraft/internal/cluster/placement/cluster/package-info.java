/** Keeps the nodes of one placement table in one Pekko Cluster. Replicas never wait for it. */
package io.pekkoraft.internal.cluster.placement.cluster;
