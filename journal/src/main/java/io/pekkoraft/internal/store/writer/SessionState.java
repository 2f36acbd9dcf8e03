package io.pekkoraft.internal.store.writer;

/**
 * The state of a {@link WriterSession}, which determines the kinds of requests that the session
 * executes. A session executes the requests to one group of the event store during one period in
 * which this node is the only one that may propose the group's writes.
 */
enum SessionState {
  /** The session executes reads and writes. */
  SERVING,

  /**
   * The session executes reads, and completes the writes that have already been assigned offsets
   * (positions in the order of all writes). New writes wait, so that a backup can see all groups at
   * the same instant.
   */
  PAUSED,

  /**
   * The session has stopped permanently. It accepts no requests and proposes no batches, but still
   * learns the outcome of the batches that it has already proposed.
   */
  ENDED
}
