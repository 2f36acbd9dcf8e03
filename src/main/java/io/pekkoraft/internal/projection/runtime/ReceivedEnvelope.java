package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.store.FeedPage;
import java.util.Optional;
import org.apache.pekko.projection.ProjectionContext;

/**
 * An envelope on its way through a projection.
 *
 * @param ordinal how many envelopes its run has received before it
 * @param isPlaceToResume false if the source would deliver it again from its own offset
 * @param partOf the offset of its event, if its own offset may be that of another event
 * @param bytes about its size; 0 if it comes from another source than this store
 * @param entry the stored event or state, if it is known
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
  /** Its offset, as the status and the list of skips have it. */
  String reference() {
    return partOf
        .map(Object::toString)
        .orElseGet(() -> OffsetInspector.textOf(offset, /* showsData= */ true));
  }

  /** Names the envelope for an operator, without its content. */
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
