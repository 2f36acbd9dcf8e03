package io.pekkoraft.internal.store.reader;

import java.util.concurrent.CompletionStage;
import org.apache.pekko.stream.Attributes;

/**
 * Lets a consumer that prefers batches make its live query pause after each report of new events.
 * During the pause, new events stay in the store, and the query then gets them with one request. A
 * projection adds this attribute to its source, which passes it on to the query inside.
 */
public interface ReadPacing extends Attributes.Attribute {
  /**
   * Called when the node has learned of new writes. The query delivers their entries, and any
   * backlog, even during the pause. It must not block.
   *
   * @return completes at the end of the pause. A stage that is already complete causes no pause
   */
  CompletionStage<?> pause();
}
