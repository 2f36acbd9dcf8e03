package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import java.io.IOException;
import java.util.function.IntConsumer;

/** A part of a pass, such as reading the WAL. It holds nothing open between two steps. */
interface ScrubCheck {
  /**
   * Does a bounded piece of work. A failure ends the check without a result.
   *
   * @param onRead gets the size of each read, in bytes
   */
  Next step(IntConsumer onRead) throws IOException;

  /** After the last step: whether it has come to a result, or must be repeated. */
  boolean hasResult();
}
