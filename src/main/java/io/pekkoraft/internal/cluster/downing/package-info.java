/**
 * Downing by a Raft quorum: connects the rules to the extension points of Pekko Cluster, the
 * placement and the transport. See docs/operations/downing.md.
 */
package io.pekkoraft.internal.cluster.downing;
