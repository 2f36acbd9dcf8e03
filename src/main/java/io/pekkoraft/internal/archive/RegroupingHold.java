package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a regrouping from deleting its old groups until the archive has their last writes.
 * Otherwise each regrouping could leave a gap in the restorable range.
 *
 * <p>The old groups take disk space and delay erasures, so the wait has a limit: {@code
 * archive.max-regrouping-delay}, an hour by default. If the regrouping has waited that long, and
 * the archive has not advanced in that time, the groups are deleted. The {@link UploadPlanner}
 * later records the gap. Thread-safe.
 */
final class RegroupingHold {
  private static final Logger LOG = LoggerFactory.getLogger(RegroupingHold.class);

  private final Duration limit;
  private final LongSupplier nanoTime;

  /** The last regrouping that had to wait. The next two fields belong to it. */
  private Optional<Grouping.Change> held = Optional.empty();

  private long heldSinceNanos;

  /** Whether the warning is already logged. */
  private boolean hasGivenUp;

  RegroupingHold(ArchiveSettings settings, LongSupplier nanoTime) {
    // A healthy archive needs one round for the regrouping segment, and this node one to read it.
    this.limit = settings.maxRegroupingDelay().plus(settings.interval().multipliedBy(2));
    this.nanoTime = nanoTime;
  }

  /**
   * Whether the old groups may be deleted. The wait begins with the first call for a regrouping.
   *
   * @param archiver empty while this node starts
   */
  synchronized boolean releases(Grouping.Change change, Optional<Archiver> archiver) {
    if (archiver.filter(it -> it.hasArchived(change)).isPresent()) {
      return true;
    } else if (held.filter(it -> it.to().equals(change.to())).isEmpty()) {
      held = Optional.of(change);
      heldSinceNanos = nanoTime.getAsLong();
      hasGivenUp = false;
    }
    var waited = Duration.ofNanos(nanoTime.getAsLong() - heldSinceNanos);
    var timeSinceProgress = archiver.map(Archiver::timeSinceProgress).orElse(waited);
    var givesUp = waited.compareTo(limit) > 0 && timeSinceProgress.compareTo(limit) > 0;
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
