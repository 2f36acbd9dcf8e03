package io.pekkoraft.internal.store.writer;

/** What a {@link WriterSession} does with requests. */
enum SessionState {
  /** Executes reads and writes. */
  SERVING,

  /**
   * Executes reads, and completes the writes that have their offsets. New writes wait, so that a
   * backup can see all groups at the same instant.
   */
  PAUSED,

  /** Takes no requests and proposes nothing, but still learns the outcome of its batches. */
  ENDED
}
