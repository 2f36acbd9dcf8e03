/**
 * The components of the follower role. They receive snapshots from the leader (§7), and serve reads
 * with a read index obtained from the leader (thesis §6.4).
 */
package io.pekkoraft.internal.core.raft.follower;
