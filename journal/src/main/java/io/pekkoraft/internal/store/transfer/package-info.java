/**
 * Transfers the data of event store replicas between nodes, either for a backup or for a replica
 * that is new or too far behind to catch up from the Raft log. The receiver fetches the files of a
 * checkpoint (a consistent snapshot of the source replica's database files), and the batches of
 * writes that the source has applied after that checkpoint.
 *
 * <p>The receiver pulls the data, so a single {@code Throttle} on the receiving node limits the
 * load on both nodes. The design is described in docs/internals/decisions.md.
 */
package io.pekkoraft.internal.store.transfer;
