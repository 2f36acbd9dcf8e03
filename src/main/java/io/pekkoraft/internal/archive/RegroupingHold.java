package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the old groups of a regrouping until the archive has their last writes. They take disk
 * space and delay erasures, so it gives up on an archive that stands still. The {@link Archiver}
 * then finds them deleted, and records a hole. Thread-safe.
 */
final class RegroupingHold {
  private static final Logger LOG = LoggerFactory.getLogger(RegroupingHold.class);

  private final Duration limit;
  private final LongSupplier nanoTime;
  private Optional<Grouping.Change> held = Optional.empty();
  private long heldSinceNanos;
  private boolean hasGivenUp;

  RegroupingHold(ArchiveSettings settings, LongSupplier nanoTime) {
    // A sound archive needs one round to cross, and this node another to read that.
    this.limit = settings.maxRegroupingDelay().plus(settings.interval().multipliedBy(2));
    this.nanoTime = nanoTime;
  }

  /**
   * Whether the old groups may be deleted. The wait begins with the first call for a regrouping.
   *
   * @param archiver empty if this node has not read its bookmark
   */
  synchronized boolean releases(Grouping.Change change, Optional<Archiver> archiver) {
    if (archiver.filter(it -> it.hasCrossed(change)).isPresent()) {
      return true;
    } else if (held.filter(it -> it.to().equals(change.to())).isEmpty()) {
      held = Optional.of(change);
      heldSinceNanos = nanoTime.getAsLong();
      hasGivenUp = false;
    }
    var waited = Duration.ofNanos(nanoTime.getAsLong() - heldSinceNanos);
    var standstill = archiver.map(Archiver::standstill).orElse(waited);
    var givesUp = waited.compareTo(limit) > 0 && standstill.compareTo(limit) > 0;
    if (givesUp && !hasGivenUp) {
      LOG.warn(
          "The regrouping has waited {} s for the archive"
              + " (pekko-raft.archive.max-regrouping-delay), and deletes its old groups. If the"
              + " archive lacks their last writes, it continues with a gap and a new base backup.",
          waited.toSeconds());
    }
    hasGivenUp = givesUp;
    return givesUp;
  }
}
