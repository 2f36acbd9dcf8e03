/**
 * The storage layer below the event store's replicas: the interfaces of a blocking key-value store
 * and of its files ({@code StorageEngine} and {@code StoreFiles}), and their implementation on
 * RocksDB.
 *
 * <p>RocksDB is an optional dependency. Apart from the migration tool, no other package uses
 * RocksDB's classes directly.
 */
package io.pekkoraft.internal.store.rocksdb;
