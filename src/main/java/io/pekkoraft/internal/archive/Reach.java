package io.pekkoraft.internal.archive;

import java.util.Optional;

/** A base, and the places to which the segments lead from it. */
record Reach(Base base, Point first, Point last) {

  boolean hasOffset(long offset) {
    return base.offset() <= offset && offset <= last.offset();
  }

  /** The instants of a stretch that the base can restore. */
  Optional<Timeline.Stretch> partOf(Timeline.Stretch stretch) {
    if (stretch.last().isBefore(first) || last.isBefore(stretch.first())) {
      return Optional.empty();
    }
    return stretch.between(
        stretch.first().isBefore(first) ? first.millis() : Long.MIN_VALUE,
        last.isBefore(stretch.last()) ? last.millis() : Long.MAX_VALUE);
  }
}
