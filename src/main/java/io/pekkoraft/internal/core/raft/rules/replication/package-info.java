/**
 * Rules of replication: the progress of each follower, its in-flight window, the commit index
 * (§5.3, §5.4.2), and heartbeat rounds (thesis §6.4).
 */
package io.pekkoraft.internal.core.raft.rules.replication;
