/**
 * For the author of a state machine whose application includes {@code pekko-raft-cluster} or {@code
 * pekko-raft}: {@code ClusterRaft} runs the machine on the storing nodes, which the placement
 * chooses.
 */
@NullMarked
package io.pekkoraft.cluster.javadsl;

import org.jspecify.annotations.NullMarked;
