/**
 * The replicated journal, which implements Pekko's {@code AsyncWriteJournal} on top of the event
 * store (the library's replicated storage for Pekko Persistence).
 */
package io.pekkoraft.internal.store.plugin.journal;
