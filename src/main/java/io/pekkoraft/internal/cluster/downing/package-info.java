/**
 * Downing by a Raft quorum: connects the rules to the extension points of Pekko Cluster, the
 * placement and the transport. See docs/guide/downing.md.
 */
package io.pekkoraft.internal.cluster.downing;
