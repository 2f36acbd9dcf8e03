package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import java.io.IOException;
import java.util.function.IntConsumer;

/**
 * One part of a {@link Scrub} pass, such as verifying the write-ahead log or comparing one replica
 * with other nodes. A check advances in short steps. It must not keep resources open between steps,
 * because it has no close method and may be abandoned.
 */
interface ScrubCheck {
  /**
   * Performs a bounded amount of work. Returns a value that says when the next step is due, or
   * {@code Next.END} if the check has finished. If this method throws, the check is aborted. A
   * periodic pass repeats an aborted check later.
   *
   * @param onRead called with the number of bytes that each read counts against the rate limit
   */
  Next step(IntConsumer onRead) throws IOException;

  /**
   * Returns true if the check has confirmed that its data is intact. Returns false if it has found
   * corruption that it has not repaired, or could not reach a verdict. If the value is false, a
   * periodic pass repeats the check later. The value is meaningful only after the last step.
   */
  boolean hasResult();
}
