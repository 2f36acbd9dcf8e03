/**
 * The replicated storage layer of the event store, which holds the data of persistent actors
 * (entities). The state of each event group (a Raft group that stores a share of the entities) is a
 * sorted map of bytes, and each replica keeps this state in its own database and directory
 * (Ongaro's Raft thesis, §5.2). Each group has one writer, an actor on the leader's node, which
 * replicates batches of puts and deletes through Raft. A replica applies a batch without reading
 * the stored data, and a {@link io.pekkoraft.internal.store.replica.Fence} rejects the batches of a
 * writer that has been replaced. The Raft log serves as the write-ahead log of the databases. Start
 * reading at {@link io.pekkoraft.internal.store.replica.Replica}.
 *
 * <p>This package does not interpret the keys as entities or events. Files, threads and time are
 * passed to the replicas, so that their code also runs in deterministic simulation tests. In
 * production, {@link io.pekkoraft.internal.store.replica.StoreRuntime} supplies them.
 */
package io.pekkoraft.internal.store.replica;
