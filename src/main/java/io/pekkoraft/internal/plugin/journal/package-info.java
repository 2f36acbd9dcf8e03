/** The replicated journal: Pekko's {@code AsyncWriteJournal} on the event store. */
package io.pekkoraft.internal.plugin.journal;
