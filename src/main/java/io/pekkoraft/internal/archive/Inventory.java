package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.RestoreDrill;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The part of the {@link Index} that {@link Maintenance} changes.
 *
 * @param bases the oldest first
 * @param lastLoss the newest loss of something that could be restored
 * @param scrub empty before its first pass
 * @param baseRequestedIn the generation in which an operator last asked for a base, or 0. Only a
 *     base of a later one fulfills the request
 */
record Inventory(
    List<Base> bases,
    List<Hole> holes,
    Expired expired,
    Optional<Loss> lastLoss,
    Optional<RestoreDrill> lastDrill,
    Optional<ArchiveScrub.Progress> scrub,
    int baseRequestedIn) {
  static final Inventory EMPTY =
      new Inventory(
          List.of(),
          List.of(),
          new Expired(1, 1, 0),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          0);

  /**
   * No earlier base leads beyond a hole.
   *
   * @param before the end of the last segment that they lead to
   * @param isMissingSegment whether it closes when that segment can be read again
   */
  record Hole(Point before, boolean isMissingSegment) {
    long segment() {
      return before.segment() + 1;
    }
  }

  /**
   * @param below the generations below this one are no longer offered
   * @param deletedBelow those below this one are also deleted
   * @param elapsedMillis {@link Index#elapsedMillis} when {@code below} was raised
   */
  record Expired(int below, int deletedBelow, long elapsedMillis) {}

  /**
   * @param elapsedMillis {@link Index#elapsedMillis} when it was found
   */
  record Loss(String reason, long elapsedMillis) {}

  Optional<Reach> reachOf(Base base, Point end) {
    var last = holeAfter(base).map(Hole::before).orElse(end);
    return base.first()
        .filter(it -> !base.isMissing() && !last.isBefore(it))
        .map(it -> new Reach(base, it, last));
  }

  Optional<Hole> holeAfter(Base base) {
    return holes.stream()
        .filter(hole -> hole.segment() >= base.startSegment())
        .min(Comparator.comparingLong(Hole::segment));
  }

  Inventory reaching(Point end, long elapsedMillis) {
    return withBases(bases.stream().map(it -> it.reaching(end, elapsedMillis)).toList());
  }

  Inventory with(Base added) {
    return has(added) ? this : withBases(Stream.concat(bases.stream(), Stream.of(added)).toList());
  }

  boolean has(Base base) {
    return bases.stream().anyMatch(it -> it.folder().equals(base.folder()));
  }

  Inventory with(Base drilled, RestoreDrill result) {
    var outcome = result.failure().isEmpty() ? Base.Drilled.PASSED : Base.Drilled.FAILED;
    var changed =
        bases.stream().map(it -> it.folder().equals(drilled.folder()) ? it.with(outcome) : it);
    return new Inventory(
        changed.toList(), holes, expired, lastLoss, Optional.of(result), scrub, baseRequestedIn);
  }

  Inventory withMissing(Base base, boolean isMissing) {
    return withBases(
        bases.stream()
            .map(it -> it.folder().equals(base.folder()) ? it.withMissing(isMissing) : it)
            .toList());
  }

  /** Its files stay until its generation expires. */
  Inventory withDamaged(Base base) {
    return withBases(
        bases.stream().map(it -> it.folder().equals(base.folder()) ? it.asDamaged() : it).toList());
  }

  Inventory with(ArchiveScrub.Progress progress) {
    return new Inventory(
        bases, holes, expired, lastLoss, lastDrill, Optional.of(progress), baseRequestedIn);
  }

  Inventory withBaseRequestedIn(int generation) {
    return new Inventory(bases, holes, expired, lastLoss, lastDrill, scrub, generation);
  }

  boolean followsBaseRequest(Claim claim) {
    return claim.generation() > baseRequestedIn;
  }

  Inventory with(Hole added) {
    var all = Stream.concat(holes.stream(), Stream.of(added)).distinct().toList();
    return new Inventory(bases, all, expired, lastLoss, lastDrill, scrub, baseRequestedIn);
  }

  Inventory without(Hole filled) {
    var rest = holes.stream().filter(it -> !it.equals(filled)).toList();
    return new Inventory(bases, rest, expired, lastLoss, lastDrill, scrub, baseRequestedIn);
  }

  Inventory with(Loss loss) {
    return new Inventory(
        bases, holes, expired, Optional.of(loss), lastDrill, scrub, baseRequestedIn);
  }

  /** Stops offering all that precedes a base. */
  Inventory from(Base oldest, long elapsedMillis) {
    return new Inventory(
        bases.stream().dropWhile(it -> !it.folder().equals(oldest.folder())).toList(),
        holes.stream().filter(it -> it.segment() >= oldest.startSegment()).toList(),
        new Expired(oldest.claim().generation(), expired.deletedBelow(), elapsedMillis),
        lastLoss,
        lastDrill,
        scrub,
        baseRequestedIn);
  }

  Inventory deletedBelow(int generation) {
    return new Inventory(
        bases,
        holes,
        new Expired(expired.below(), generation, expired.elapsedMillis()),
        lastLoss,
        lastDrill,
        scrub,
        baseRequestedIn);
  }

  private Inventory withBases(List<Base> changed) {
    return new Inventory(changed, holes, expired, lastLoss, lastDrill, scrub, baseRequestedIn);
  }
}
