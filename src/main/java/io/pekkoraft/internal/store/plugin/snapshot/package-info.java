/**
 * The replicated snapshot store, which implements Pekko's {@code SnapshotStore} on top of the event
 * store.
 */
package io.pekkoraft.internal.store.plugin.snapshot;
