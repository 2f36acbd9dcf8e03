/**
 * The parts of a follower: receiving a snapshot from the leader (§7), and serving reads with a read
 * index from the leader (thesis §6.4).
 */
package io.pekkoraft.internal.core.raft.follower;
