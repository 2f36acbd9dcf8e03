/**
 * Stores the durable state of a peer. The term, the vote and the log (the persistent state in
 * Figure 2 of the Raft paper) are persisted as the events of a Pekko Persistence actor. Snapshots
 * (§7) are written and read by actors that run on threads that may block.
 *
 * <p>The package also contains the memory budget that limits the total size of the peers' in-memory
 * logs.
 */
package io.pekkoraft.internal.core.raft.persistence;
