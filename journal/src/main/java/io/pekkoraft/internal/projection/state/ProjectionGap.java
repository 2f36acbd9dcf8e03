package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.store.Feed;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The stored information about the gaps of one build of a projection (its offsets and rows since
 * its creation or a rebuild). Deleted events may stay in the store for a while. A build has a
 * <em>gap</em> if the store has discarded deleted events before the build had read them. {@code
 * GapDetector} detects gaps and updates this record.
 *
 * <p>The offsets in this record are positions in the order of all writes to the event store. An
 * <em>instance</em> is the part of the projection that runs under one {@code ProjectionId}, and
 * reads, for example, one tag or one slice range.
 *
 * <p>A rebuild that would have a gap is refused, unless the operator accepts the gap with the
 * option {@code --force}. That check covers only the tags and entity types that the projection is
 * known to read, so an instance may still find a gap later. If the check finds no gap, {@code
 * --force} is therefore stored as the operator's <em>consent</em> to such a later gap.
 *
 * @param acceptedTo the offset up to which the application or an operator has accepted that events
 *     are missing, or 0 if no gap has been accepted
 * @param isMissed true if the build is marked as having missed, or possibly missed, events whose
 *     loss nobody has accepted
 * @param consentTo the offset up to which the operator would accept missing events, or 0 if there
 *     is no consent. The consent is not written to an export file of the event store, so after an
 *     import the operator has to consent again
 * @param starts the stored {@link Start}s of the tags and entity types that the build reads
 * @param rejections the instances that could not begin to read their first source because of a gap,
 *     if the projection fills a view (a set of tables in the event store)
 */
public record ProjectionGap(
    long acceptedTo,
    boolean isMissed,
    long consentTo,
    List<Start> starts,
    List<Rejection> rejections) {
  public static final ProjectionGap NONE = new ProjectionGap(0, false);

  /**
   * The point in the order of writes at which a build began to read one tag or entity type. When
   * the build reads that tag or entity type, it ignores the entities that had been deleted as a
   * whole by that point, and receives none of their deleted events. The build therefore normally
   * has no partial history of these entities, and the missing events do not count as a gap. See
   * {@link SourceStarts}.
   *
   * @param source the tag or entity type, with all its slices
   * @param offset the offset of the store's latest write at that point, or 0 if the build must not
   *     ignore any entity. For example, a build that continues the work of another projection needs
   *     the remaining events of all entities
   */
  public record Start(Feed source, long offset) {}

  /**
   * An instance that was not allowed to start because of a gap, in a projection that fills a view.
   * The view's readers cannot read rows from a build that has such a record.
   *
   * @param instance the key of the instance's {@code ProjectionId}
   * @param feed the tag or slice range that the instance would have read, and that is therefore
   *     missing from the view
   */
  public record Rejection(String instance, Feed feed) {}

  public ProjectionGap(long acceptedTo, boolean isMissed) {
    this(acceptedTo, isMissed, 0, List.of(), List.of());
  }

  public boolean hasUnusedConsent() {
    return consentTo > acceptedTo;
  }

  /**
   * Returns the stored start of the tag or entity type to which the feed (what one query reads)
   * belongs, or empty if no start is stored.
   */
  public Optional<Long> startOf(Feed feed) {
    var source = feed.inAllSlices();
    return starts.stream().filter(it -> it.source.equals(source)).map(Start::offset).findAny();
  }

  public ProjectionGap withAcceptedTo(long offset) {
    return new ProjectionGap(Math.max(acceptedTo, offset), isMissed, consentTo, starts, rejections);
  }

  public ProjectionGap withMissAccepted(long offset) {
    return new ProjectionGap(Math.max(acceptedTo, offset), false, consentTo, starts, rejections);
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
