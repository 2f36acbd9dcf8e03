/**
 * The rules that decide which members stay in the Pekko Cluster. A member may stay while it holds a
 * lease from a Raft quorum, and a failed member is evicted, so that its lease is not renewed. The
 * classes have no actors, I/O or clock of their own. Start reading at {@link
 * io.pekkoraft.internal.cluster.downing.rules.DowningNode}.
 */
package io.pekkoraft.internal.cluster.downing.rules;
