/**
 * The replicated journal, which implements Pekko's {@code AsyncWriteJournal} on top of the event
 * store.
 */
package io.pekkoraft.internal.store.plugin.journal;
