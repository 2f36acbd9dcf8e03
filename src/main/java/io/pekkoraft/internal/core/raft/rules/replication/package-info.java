/**
 * The rules of log replication: the leader's record of each follower's progress, the limit on
 * messages in flight, the advancement of the commit index (§5.3, §5.4.2), and heartbeat rounds
 * (thesis §6.4).
 */
package io.pekkoraft.internal.core.raft.rules.replication;
