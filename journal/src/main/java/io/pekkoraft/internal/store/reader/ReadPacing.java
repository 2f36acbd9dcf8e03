package io.pekkoraft.internal.store.reader;

import java.util.concurrent.CompletionStage;
import org.apache.pekko.stream.Attributes;

/**
 * A stream attribute that lets a consumer pause its live query each time the store notifies the
 * query of new writes, so that the consumer receives events in batches. Events that are written
 * during the pause normally stay in the store, and the query reads them together afterwards instead
 * of sending a request for each write.
 *
 * <p>A projection can add this attribute to its source, and the query inside the source passes the
 * attribute to its {@link FeedReader}.
 */
public interface ReadPacing extends Attributes.Attribute {
  /**
   * Called when the store has notified the node of new writes, to ask whether the query should
   * pause. The pause delays only later writes: the query still delivers the events of this
   * notification and all earlier events. This method must not block.
   *
   * @return a stage that completes when the pause is over. A stage that is already complete causes
   *     no pause
   */
  CompletionStage<?> pause();
}
