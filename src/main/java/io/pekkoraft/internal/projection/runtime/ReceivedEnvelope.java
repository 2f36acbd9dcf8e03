package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.store.FeedPage;
import java.util.Optional;
import org.apache.pekko.projection.ProjectionContext;

/**
 * An envelope that a {@link ProjectionRun} has received from its source, with the information that
 * the run needs to commit or skip it.
 *
 * <p>An event adapter can split one stored event into several envelopes, called parts. Some parts
 * have no offset from which a query could resume exactly after them. Such a part shares its offset
 * with another part, or with the preceding event.
 *
 * @param ordinal the number of envelopes that the run received before this one
 * @param isPlaceToResume false if a source that restarts from this envelope's offset would deliver
 *     the envelope again
 * @param partOf the offset of the whole event, if this envelope is a part without an offset of its
 *     own. It identifies the event, which the shared offset cannot do
 * @param bytes the approximate size of the envelope, or 0 if it does not come from this event store
 * @param entry the stored event or durable state from which the envelope was created, if it is
 *     known
 */
record ReceivedEnvelope<E>(
    E envelope,
    Object offset,
    long ordinal,
    boolean isPlaceToResume,
    Optional<Long> partOf,
    long bytes,
    Optional<FeedPage.Entry> entry)
    implements ProjectionContext {
  /**
   * Returns the envelope's offset in the text form that the status and the list of skipped
   * envelopes use.
   */
  String reference() {
    return partOf
        .map(Object::toString)
        .orElseGet(() -> OffsetInspector.textOf(offset, /* showsData= */ true));
  }

  /** Returns a text that identifies the envelope for an operator without revealing its payload. */
  String place() {
    return placeOf(reference(), entry);
  }

  static String placeOf(String reference, Optional<FeedPage.Entry> entry) {
    return "offset "
        + reference
        + entry
            .map(it -> ", number " + it.number() + " of " + PrintableText.line(it.persistenceId()))
            .orElse("");
  }
}
