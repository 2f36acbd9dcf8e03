/**
 * The replicated snapshot store, which implements Pekko's {@code SnapshotStore}. It keeps an
 * entity's snapshots in the same Raft group as the entity's events.
 */
package io.pekkoraft.internal.store.plugin.snapshot;
