/**
 * The blocking key-value store below the event store, and its implementation on RocksDB. No other
 * package uses RocksDB, which is an optional dependency.
 */
package io.pekkoraft.internal.store.rocksdb;
