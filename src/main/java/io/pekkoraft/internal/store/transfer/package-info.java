/**
 * Transfers the data of event store replicas between nodes. Replica copies and backups transfer the
 * files of a checkpoint (a consistent snapshot of a replica's database files), and then the batches
 * of writes that the replica has applied since.
 *
 * <p>The receiver pulls the data, so a single {@code Throttle} on the receiving node limits the
 * load on both nodes. The design is described in docs/internals/decisions/event-store.md.
 */
package io.pekkoraft.internal.store.transfer;
