/**
 * The event store: each group's state is a sorted map of bytes, and each replica keeps it in a
 * database and a directory of its own (thesis §5.2). One fenced writer per group replicates batches
 * of puts and deletes, which the replicas apply without reading. The Raft log is the write-ahead
 * log of the store. Begin with {@link io.pekkoraft.internal.store.replica.Replica}.
 *
 * <p>This package knows nothing of entities. It gets files, threads and time from its environment,
 * so that it runs in the simulator.
 */
package io.pekkoraft.internal.store.replica;
