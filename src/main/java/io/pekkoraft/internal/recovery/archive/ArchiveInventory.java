package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.admin.backup.RestoreDrill;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The part of the {@link ArchiveCatalog} that says which base backups exist, and what is lost or
 * expired. The {@link BackgroundTasks} keep their state here, so that the next archiver can
 * continue their work.
 *
 * @param bases the base backups that have not expired, the oldest first
 * @param gaps the places at which the sequence of segments is broken, in any order
 * @param expired how far the {@link ArchiveExpiry} has come
 * @param lastLoss the newest gap or damage. It causes a warning and a new base backup
 * @param lastDrill the result of the last restore drill; see {@link DrillReport}
 * @param scrub how far the {@link ArchiveScrub} has come; empty before its first pass
 * @param baseRequestedIn the generation in which an operator last asked for a base backup, or 0.
 *     Only a backup in a later generation is sure to have begun after the request
 */
record ArchiveInventory(
    List<BaseBackup> bases,
    @JsonProperty("holes") List<Gap> gaps,
    Expired expired,
    Optional<Loss> lastLoss,
    Optional<RestoreDrill> lastDrill,
    Optional<ArchiveScrub.Progress> scrub,
    int baseRequestedIn) {
  static final ArchiveInventory EMPTY =
      new ArchiveInventory(
          List.of(),
          List.of(),
          new Expired(1, 1, 0),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          0);

  /**
   * A place at which writes are missing. It ends the chains of all earlier base backups.
   *
   * @param before the end of the last segment before the gap
   * @param isMissingSegment whether the next segment can't be read, so that the gap closes if an
   *     operator puts it back. Otherwise the gap is permanent
   */
  record Gap(ArchivePosition before, boolean isMissingSegment) {
    static Gap permanentAfter(ArchivePosition before) {
      return new Gap(before, /* isMissingSegment= */ false);
    }

    /** The first segment that the earlier chains can't use. */
    long segment() {
      return before.segment() + 1;
    }
  }

  /**
   * The generations that have expired. Always {@code deletedBelow <= below}; those in between are
   * in their grace time.
   *
   * @param below the generations below this number have left the catalog
   * @param deletedBelow those below this number are also deleted
   * @param elapsedMillis {@link ArchiveCatalog#elapsedMillis} when {@code below} was last raised
   */
  record Expired(int below, int deletedBelow, long elapsedMillis) {}

  /**
   * A message for the operator, and {@link ArchiveCatalog#elapsedMillis} when the loss was found.
   */
  record Loss(String reason, long elapsedMillis) {}

  /**
   * The chain from a base backup to the next gap, or else to {@code end}; empty if it restores
   * nothing.
   */
  Optional<BackupChain> chainOf(BaseBackup base, ArchivePosition end) {
    var last = gapAfter(base).map(Gap::before).orElse(end);
    return base.first()
        .filter(it -> !base.isMissing() && !last.isBefore(it))
        .map(it -> new BackupChain(base, it, last));
  }

  Optional<Gap> gapAfter(BaseBackup base) {
    return gaps.stream()
        .filter(gap -> gap.segment() >= base.startSegment())
        .min(Comparator.comparingLong(Gap::segment));
  }

  ArchiveInventory afterSegment(ArchivePosition end, long elapsedMillis) {
    return withBases(bases.stream().map(it -> it.afterSegment(end, elapsedMillis)).toList());
  }

  /** Adds a base backup, unless an earlier attempt has added it. */
  ArchiveInventory with(BaseBackup added) {
    return has(added) ? this : withBases(Stream.concat(bases.stream(), Stream.of(added)).toList());
  }

  private boolean has(BaseBackup base) {
    return bases.stream().anyMatch(it -> it.folder().equals(base.folder()));
  }

  /**
   * Records a restore drill.
   *
   * @param folder of the base backup that the drill has restored; empty if it has found none
   */
  ArchiveInventory withDrill(Optional<String> folder, RestoreDrill result) {
    var outcome =
        result.failure().isEmpty() ? BaseBackup.DrillResult.PASSED : BaseBackup.DrillResult.FAILED;
    var changed =
        bases.stream()
            .map(it -> folder.equals(Optional.of(it.folder())) ? it.with(outcome) : it)
            .toList();
    return new ArchiveInventory(
        changed, gaps, expired, lastLoss, Optional.of(result), scrub, baseRequestedIn);
  }

  ArchiveInventory withMissing(BaseBackup base, boolean isMissing) {
    return withBases(basesWith(base, it -> it.withMissing(isMissing)));
  }

  /** Marks a base backup as damaged. Its files stay until its generation expires. */
  ArchiveInventory withDamaged(BaseBackup base) {
    return withBases(basesWith(base, BaseBackup::asDamaged));
  }

  private List<BaseBackup> basesWith(BaseBackup base, UnaryOperator<BaseBackup> change) {
    return bases.stream()
        .map(it -> it.folder().equals(base.folder()) ? change.apply(it) : it)
        .toList();
  }

  ArchiveInventory with(ArchiveScrub.Progress progress) {
    return new ArchiveInventory(
        bases, gaps, expired, lastLoss, lastDrill, Optional.of(progress), baseRequestedIn);
  }

  ArchiveInventory withBaseRequestedIn(int generation) {
    return new ArchiveInventory(bases, gaps, expired, lastLoss, lastDrill, scrub, generation);
  }

  /** Whether a base backup in this generation fulfills the last request of an operator. */
  boolean followsBaseRequest(ArchiveGeneration generation) {
    return generation.number() > baseRequestedIn;
  }

  ArchiveInventory with(Gap added) {
    var all = Stream.concat(gaps.stream(), Stream.of(added)).distinct().toList();
    return new ArchiveInventory(bases, all, expired, lastLoss, lastDrill, scrub, baseRequestedIn);
  }

  ArchiveInventory without(Gap filled) {
    var rest = gaps.stream().filter(it -> !it.equals(filled)).toList();
    return new ArchiveInventory(bases, rest, expired, lastLoss, lastDrill, scrub, baseRequestedIn);
  }

  ArchiveInventory with(Loss loss) {
    return new ArchiveInventory(
        bases, gaps, expired, Optional.of(loss), lastDrill, scrub, baseRequestedIn);
  }

  /** Removes all that precedes a base backup, and starts the grace time. */
  ArchiveInventory expiredBefore(BaseBackup oldest, long elapsedMillis) {
    return new ArchiveInventory(
        bases.stream().dropWhile(it -> !it.folder().equals(oldest.folder())).toList(),
        gaps.stream().filter(it -> it.segment() >= oldest.startSegment()).toList(),
        new Expired(oldest.generation().number(), expired.deletedBelow(), elapsedMillis),
        lastLoss,
        lastDrill,
        scrub,
        baseRequestedIn);
  }

  ArchiveInventory deletedBelow(int generation) {
    return new ArchiveInventory(
        bases,
        gaps,
        new Expired(expired.below(), generation, expired.elapsedMillis()),
        lastLoss,
        lastDrill,
        scrub,
        baseRequestedIn);
  }

  private ArchiveInventory withBases(List<BaseBackup> changed) {
    return new ArchiveInventory(
        changed, gaps, expired, lastLoss, lastDrill, scrub, baseRequestedIn);
  }
}
