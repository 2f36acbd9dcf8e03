/** The replicated snapshot store: Pekko's {@code SnapshotStore} on the event store. */
package io.pekkoraft.internal.store.plugin.snapshot;
