package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.store.Feed;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What one generation of a projection lacks, because events were swept before it had read them.
 *
 * @param acceptedTo the application or an operator has accepted that events up to this offset are
 *     missing; 0 if not
 * @param isMissed whether it has missed other events
 * @param consentTo an operator would accept missing events up to this offset, but none is known to
 *     be missing; 0 if not. It is not exported, so after an import the operator is asked again
 * @param starts tell which removed entities are no gap: see {@link SourceStarts}
 * @param rejections the instances of a view that could not begin because of a gap
 */
public record ProjectionGap(
    long acceptedTo,
    boolean isMissed,
    long consentTo,
    List<Start> starts,
    List<Rejection> rejections) {
  public static final ProjectionGap NONE = new ProjectionGap(0, false);

  /**
   * @param source a tag or an entity type, with all slices
   * @param offset the generation ignores the entities that were removed up to this offset
   */
  public record Start(Feed source, long offset) {}

  /**
   * @param feed the part of the source that the view lacks
   */
  public record Rejection(String instance, Feed feed) {}

  public ProjectionGap(long acceptedTo, boolean isMissed) {
    this(acceptedTo, isMissed, 0, List.of(), List.of());
  }

  public boolean hasUnusedConsent() {
    return consentTo > acceptedTo;
  }

  /** The stored start of the source to which a feed belongs. */
  public Optional<Long> startOf(Feed feed) {
    var source = feed.inAllSlices();
    return starts.stream().filter(it -> it.source.equals(source)).map(Start::offset).findAny();
  }

  public ProjectionGap withAcceptedTo(long offset) {
    return new ProjectionGap(Math.max(acceptedTo, offset), isMissed, consentTo, starts, rejections);
  }

  public ProjectionGap withConsentTo(long offset) {
    return new ProjectionGap(acceptedTo, isMissed, offset, starts, rejections);
  }

  public ProjectionGap withStart(Start start) {
    var all = Stream.concat(starts.stream(), Stream.of(start)).toList();
    return new ProjectionGap(acceptedTo, isMissed, consentTo, all, rejections);
  }

  public ProjectionGap withRejections(List<Rejection> next) {
    return new ProjectionGap(acceptedTo, isMissed, consentTo, starts, next);
  }

  public ProjectionGap missed() {
    return new ProjectionGap(acceptedTo, true, consentTo, starts, rejections);
  }
}
