/** The replicated journal: Pekko's {@code AsyncWriteJournal} on the event store. */
package io.pekkoraft.internal.store.plugin.journal;
