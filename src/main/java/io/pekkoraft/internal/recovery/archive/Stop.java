package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.PeerId;
import java.util.List;

/**
 * One attempt to close a cluster for writes.
 *
 * @param number counts the stops of an archive from 1
 * @param id random, so that a node can tell its archive from another one
 * @param isHeld true if an operator has closed the cluster, which then stays closed until an
 *     operator opens it. Otherwise all nodes have shut down, and their next start opens it
 * @param peers those of the nodes that take part; empty without a Pekko Cluster
 */
record Stop(long number, String id, boolean isHeld, List<PeerId> peers) {}
