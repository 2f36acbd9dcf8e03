package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.eventstore.GroupState;

/**
 * What a {@link WriterSession} does with requests. Most sessions are {@link #SERVING} until they
 * end. {@link #HOLDING} and {@link #CLOSING} occur only in a regrouping, which changes the number
 * of groups: it copies the data into new groups, stops the old ones, and then opens the new ones.
 *
 * <pre>
 * from               to        when
 * (a claim)          SERVING   the stored GroupState is OPEN
 * (a claim)          HOLDING   it is FILLING or SEALED
 * SERVING            PAUSED    the first pause begins
 * PAUSED             SERVING   the last pause ends
 * SERVING, HOLDING   CLOSING   the placement table asks for another GroupState, outside a pause
 * CLOSING            ENDED     that GroupState is committed
 * any                ENDED     a read or a proposal fails, leadership is lost, another writer
 *                              claims the group, or new groups have replaced it
 * </pre>
 *
 * <p>No transition leads from {@code HOLDING} to {@code SERVING}: the session that opens a group
 * ends, and the next one reads its state from the store.
 */
enum SessionState {
  /** Executes reads and writes. */
  SERVING,

  /**
   * Executes reads, and completes the writes that have their offsets. New writes wait, so that a
   * backup can see all groups at the same instant.
   */
  PAUSED,

  /** Executes only the {@link CopyRequests} of the regrouping. All other requests wait. */
  HOLDING,

  /** Waits for the commit of its last batch, which stores a new {@link GroupState}. */
  CLOSING,

  /** Takes no requests and proposes nothing, but still learns the outcome of its batches. */
  ENDED;

  /** Whether the session decides the requests of the application. */
  boolean decidesRequests() {
    return this == SERVING || this == PAUSED;
  }
}
