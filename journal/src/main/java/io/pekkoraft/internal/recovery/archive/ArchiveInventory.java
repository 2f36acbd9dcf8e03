package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.admin.backup.RestoreDrill;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The part of the {@link ArchiveCatalog} (the archive's table of contents) that records which base
 * backups exist and which data has been lost or has expired. The {@link BackgroundTasks} also keep
 * their state here, so that another node can continue their work when it becomes the archiver (the
 * node that writes the archive).
 *
 * <p>The archive is the continuous backup. It consists of base backups, which are full backups, and
 * a numbered sequence of segments, each of which contains the writes of a few seconds.
 *
 * @param bases the base backups that have not expired, oldest first
 * @param gaps the places at which the sequence of segments is broken, in no particular order
 * @param expired the progress of the {@link ArchiveExpiry}
 * @param lastLoss the most recent gap or damage, which causes a warning and a new base backup
 * @param lastDrill the result of the last restore drill (test restore); see {@link DrillReport}
 * @param scrub the progress of the {@link ArchiveScrub}, which periodically verifies the archive.
 *     Empty before the first scrub pass
 * @param baseRequestedIn the number of the {@link ArchiveGeneration} in which a base backup was
 *     last requested, or 0 if there was no request. Only a backup in a later generation is certain
 *     to have started after the request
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
   * A place in the sequence of segments at which writes are missing. A restore cannot cross a gap,
   * so the {@link BackupChain} of an earlier base backup does not extend beyond it.
   *
   * @param before the end of the last segment before the gap
   * @param isMissingSegment true if the gap exists because the next segment cannot be read. Such a
   *     gap is removed if an operator puts the segment back. If false, the gap is permanent
   */
  record Gap(ArchivePosition before, boolean isMissingSegment) {
    static Gap permanentAfter(ArchivePosition before) {
      return new Gap(before, /* isMissingSegment= */ false);
    }

    /**
     * Returns the number of the first segment that a restore from an earlier base backup cannot
     * use.
     */
    long segment() {
      return before.segment() + 1;
    }
  }

  /**
   * Records which archive generations have expired. An {@link ArchiveGeneration} is a folder with
   * the segments and base backups of one period, and expires as a whole. The invariant is {@code
   * deletedBelow <= below}. The generations between the two numbers have been removed from the
   * catalog, but their files may still exist. The files are deleted only after a grace period,
   * which gives a running restore time to finish.
   *
   * @param below the generations with a lower number have been removed from the catalog
   * @param deletedBelow the generations with a lower number have also been deleted from the archive
   * @param elapsedMillis the time at which expired data was last removed from the catalog, on the
   *     archive's own clock ({@link ArchiveCatalog#elapsedMillis}), which stands still while no
   *     node is running
   */
  record Expired(int below, int deletedBelow, long elapsedMillis) {}

  /**
   * Describes a gap or a missing or damaged file that was found in the archive.
   *
   * @param reason the message for the operator
   * @param elapsedMillis the approximate time at which the loss was found, on the archive's own
   *     clock ({@link ArchiveCatalog#elapsedMillis})
   */
  record Loss(String reason, long elapsedMillis) {}

  /**
   * Returns the chain of a base backup: the backup together with the segments that follow it, up to
   * the next gap, or up to {@code end} if no gap follows. Returns empty if nothing can be restored
   * from the backup.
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

  /**
   * Returns an inventory that includes the given base backup. If the backup is already listed, the
   * inventory is returned unchanged.
   */
  ArchiveInventory with(BaseBackup added) {
    return has(added) ? this : withBases(Stream.concat(bases.stream(), Stream.of(added)).toList());
  }

  private boolean has(BaseBackup base) {
    return bases.stream().anyMatch(it -> it.folder().equals(base.folder()));
  }

  /**
   * Returns an inventory that records the result of a restore drill (a test restore).
   *
   * @param folder the folder of the base backup that the drill restored, or empty if the drill
   *     found no suitable base backup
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

  /**
   * Returns an inventory in which the base backup is marked as damaged. The backup's files are kept
   * until its archive generation expires.
   */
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

  /**
   * Returns true if a base backup in the given archive generation satisfies the most recent request
   * for a base backup.
   */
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

  /**
   * Returns an inventory without the base backups and gaps that precede {@code oldest}, and starts
   * the grace period for the archive generations before that backup.
   */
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
