/**
 * The API for running a state machine on a Pekko Cluster. {@code ClusterRaft} runs the replicas of
 * the state machine on nodes that have a data directory ({@code pekko-raft.data-dir}), and the
 * library chooses these nodes automatically.
 *
 * <p>Begin {@code application.conf} with {@code include classpath("pekko-raft-cluster")}. If the
 * application also uses the replicated journal, include {@code "pekko-raft"} instead.
 */
@NullMarked
package io.pekkoraft.cluster.javadsl;

import org.jspecify.annotations.NullMarked;
