package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.store.FeedPage;
import java.util.Optional;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionContext;

/**
 * An envelope that a {@link ProjectionRun} has received from its source, with the information that
 * the run needs to commit or skip it.
 *
 * <p>An event adapter can split one stored event into several envelopes, called parts. The last
 * part has the event's offset, and the earlier parts normally have the offsets just below it, which
 * are reserved for this purpose. An event reserves only three such offsets, and an event whose
 * offset was imported from another journal reserves none. A part for which no offset is left gets
 * the event's offset minus one. It therefore has no offset of its own: it may share that offset
 * with other parts, or with the preceding event.
 *
 * @param ordinal the number of envelopes that the run received before this one
 * @param isPlaceToResume false if the run knows or suspects that this envelope is a part without an
 *     offset of its own. A source that restarts from the offset of such a part would deliver the
 *     part again
 * @param partOf the offset of the whole event, if this envelope is known to be a part without an
 *     offset of its own. It identifies the event, which the shared offset cannot do
 * @param bytes an estimate of the envelope's size: the bytes that this event store's queries have
 *     delivered to the source since the previous envelope, which may be 0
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
   * Returns the text that identifies the envelope in the projection's failure reports and in its
   * list of skipped envelopes. The text is {@link #partOf} if that is present, and otherwise the
   * envelope's offset.
   */
  String reference() {
    return partOf
        .map(Object::toString)
        .orElseGet(() -> OffsetInspector.textOf(offset, /* showsData= */ true));
  }

  /**
   * Returns this envelope with an offset after which a source does not deliver it again. For a part
   * without an offset of its own, that is the offset of the whole event.
   */
  ReceivedEnvelope<E> withFinalOffset() {
    var last = partOf.<Object>map(Offset::sequence).orElse(offset);
    return new ReceivedEnvelope<>(envelope, last, ordinal, isPlaceToResume, partOf, bytes, entry);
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
