/**
 * The API for running a state machine on a Pekko Cluster. {@code ClusterRaft} runs the replicas of
 * the state machine on nodes that have a data directory, and the library chooses these nodes
 * automatically. The application's configuration must include {@code pekko-raft-cluster} or {@code
 * pekko-raft}.
 */
@NullMarked
package io.pekkoraft.cluster.javadsl;

import org.jspecify.annotations.NullMarked;
