package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.ScratchArea;
import io.pekkoraft.internal.recovery.backup.StagedGroups;
import io.pekkoraft.internal.recovery.export.Exporter;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.schema.EntityCopy;
import io.pekkoraft.internal.store.schema.ErasedEntity;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/**
 * Restores event groups (the Raft groups that store the event store's entities) from a backup or
 * from the archive (the continuous backup) into a temporary directory (a {@link ScratchArea}), and
 * reads them there. The command-line tool, which is the only user of this class, needs this for two
 * purposes: the restore drill, which is a test restore that checks whether a backup is usable, and
 * reading a single entity as it was at a given time.
 *
 * <p>The methods block. They throw a {@link BackupException} if the backup or the archive cannot be
 * restored. An instance can be used only once.
 */
public final class ScratchRestore {
  private final ScratchArea scratch;
  private final Consumer<BackupProgress> progress;
  private long totalBytes;
  private long doneBytes;

  /**
   * Creates an instance that restores into {@code scratch}.
   *
   * @param progress receives progress updates. It may throw an exception to cancel the restore
   */
  public ScratchRestore(ScratchArea scratch, Consumer<BackupProgress> progress) {
    this.scratch = scratch;
    this.progress = progress;
  }

  private void advance(long bytes) {
    doneBytes += bytes;
    progress.accept(
        new BackupProgressValue(
            doneBytes, Math.min(1, (double) doneBytes / Math.max(1, totalBytes))));
  }

  /**
   * Reads one entity as it was at {@code time}. The method restores the entity's event group from a
   * base backup (a full backup in the archive), and then applies only those changes from the later
   * writes that may belong to that entity.
   *
   * @param maxBytes the maximum size of the copy in memory, which also includes the large payloads
   *     of the other entities in the same slice
   */
  public EntityCopy entity(
      RestorePlanner planner, String persistenceId, Instant time, long maxBytes) {
    var steps = planner.to(RestorePoint.at(time));
    var own = Slices.groupOf(persistenceId, steps.groups());
    totalBytes = steps.base().bytesOfGroup(own) + steps.bytes();
    var entity = new EntityCopy(persistenceId, maxBytes);
    try (var staged = scratch.groups(own, own)) {
      steps.readBase(base -> fill(staged, base, own));
      staged.replicasOf(own).get(0).read(entity::addFrom);
    }
    while (steps.applyNext(
        (group, changes) -> entity.add(group == own ? changes : Mutations.NONE), this::advance)) {}
    if (!entity.exists()) {
      throw planner
          .archive()
          .refused(
              "has no entity "
                  + persistenceId
                  + " at "
                  + time
                  + ". Check its type and id, and choose a time before its deletion.");
    }
    // Read the records last, because an erasure may have completed during the restore.
    var hash = ErasedEntity.hashOf(persistenceId);
    var records = new ErasureRecords(planner.archive());
    records.confirmAllVisible();
    if (records.after(steps.offset()).stream()
        .flatMap(record -> record.entity().stream())
        .filter(erased -> erased.idHash().equals(hash))
        .anyMatch(erased -> erased.covers(steps.offset(), entity.events(1, 1).erasedAt()))) {
      throw planner
          .archive()
          .refused(
              "records that "
                  + persistenceId
                  + " was erased after "
                  + time
                  + ". Erased data can't be read or restored.");
    }
    return entity;
  }

  private void fill(StagedGroups staged, BackupDirectory backup, int group) {
    scratch.requireRoom().accept(backup.bytesOfGroup(group));
    staged.fill(backup, group, this::advance);
  }

  /**
   * Runs the restore drill on a single backup: restores each event group, and reads all of its
   * records. Returns the time of the backup.
   */
  public Instant drill(BackupDirectory backup) {
    totalBytes = backup.info().bytes();
    for (var number = 0; number < backup.positions().size(); number++) {
      var group = number;
      restoreAndRead(group, staged -> fill(staged, backup, group));
    }
    return backup.info().time();
  }

  /**
   * Runs the restore drill on an archive: restores the newest state of each event group, and reads
   * all of its records. Verifying checksums alone would not show that RocksDB can open the files,
   * or that an entity still has all of its events. A {@link DrillReport}, which says whether the
   * drill has passed, is then stored in the archive.
   *
   * <p>A stored failure makes the cluster distrust the tested base backup (a full backup): the
   * cluster takes a new one, and {@link ArchiveExpiry} does not accept the tested backup as a
   * replacement for older backups. A failure that does not indicate a problem with the archive,
   * such as a full disk or a timeout, is therefore thrown without being stored.
   *
   * @return the time that was restored
   * @throws BackupException with the reason {@code DAMAGED} if the drill has failed
   */
  public Instant drill(Archive archive, InstantSource clock) {
    requireUserOfNodes(archive);
    var damage = new ArrayList<ArchiveDamage>();
    var planner = archive.planner().reportingTo(damage::add);
    Optional<BaseBackup> base;
    Optional<BackupException> failure;
    if (planner.hasSegments() && !planner.hasBase()) {
      base = Optional.empty();
      failure = Optional.of(withoutBase(archive));
    } else {
      // catalog() throws if the location contains no archive, so that no report is stored there.
      var end = planner.catalog().end();
      base = planner.newestOf(it -> it.last().equals(end)).map(BackupChain::base);
      failure = Archive.damageOf(() -> restoreAll(planner));
    }
    var report =
        new DrillReport(
            base.map(BaseBackup::folder),
            clock.instant().truncatedTo(ChronoUnit.MILLIS),
            failure.map(BackupException::getMessage),
            damage.stream().findFirst());
    // Let the progress callback throw now if the command was interrupted, so that no report is
    // stored. An interrupted command deletes its scratch directory, and the missing files would be
    // reported as damage.
    advance(0);
    store(report, archive);
    if (failure.isPresent()) {
      throw new BackupException(
          BackupException.Reason.DAMAGED,
          "The restore drill has failed. "
              + failure.get().getMessage()
              + failure
                  .map(Throwable::getCause)
                  .map(it -> " " + ExceptionCauses.reasonOf(it))
                  .orElse(""));
    }
    return planner.to(RestorePoint.newest()).time();
  }

  private static BackupException withoutBase(Archive archive) {
    return archive.refused(
        "has no usable base backup, so nothing can be restored. Repeat the drill when `pekko-raft"
            + " ctl status` shows a restorable time.");
  }

  /**
   * Throws if the archive is a directory that is found to belong to a different operating system
   * user than the user of this process.
   *
   * <p>The files and folders in the archive are accessible only to their owner. If a cron job that
   * runs as root stored a drill report, the nodes could not read the report. If that job also
   * created the folder for the reports, the nodes' own user could not store any further reports.
   */
  private static void requireUserOfNodes(Archive archive) {
    if (archive.store() instanceof DirectoryStore directory) {
      var owner = directory.ownerUnlessThisUser(Archive.MARKERS);
      if (owner.isPresent()) {
        throw archive.refused(
            "belongs to the user "
                + owner.get()
                + ", who could not read the result of this drill. Run the command as that user.");
      }
    }
  }

  private static void store(DrillReport report, Archive archive) {
    try {
      report.appendTo(archive);
    } catch (BackupException e) {
      throw new BackupException(
          report.failure().isEmpty()
              ? BackupException.Reason.FAILED
              : BackupException.Reason.DAMAGED,
          report
                  .failure()
                  .map("The restore drill has failed. "::concat)
                  .orElse("The restore drill has passed.")
              + " The cluster will not learn of this result, because it can't be stored: "
              + e.getMessage());
    }
  }

  /**
   * Restores and reads the event groups one after the other, because the whole event store may not
   * fit on one disk.
   */
  private void restoreAll(RestorePlanner planner) {
    var plan = planner.to(RestorePoint.newest());
    totalBytes = plan.base().info().bytes() + plan.groups() * plan.bytes();
    for (var number = 0; number < plan.groups(); number++) {
      var group = number;
      var steps = planner.to(RestorePoint.newest());
      restoreAndRead(
          group,
          staged -> {
            steps.readBase(base -> fill(staged, base, group));
            while (steps.applyNext(staged::write, this::advance)) {
              scratch.requireRoom().accept(0);
            }
          });
    }
  }

  private void restoreAndRead(int group, Consumer<StagedGroups> restore) {
    try (var staged = scratch.groups(group, group)) {
      restore.accept(staged);
      staged.replicasOf(group).get(0).read(handle -> readAll(group, handle));
      staged.discard(group);
    } catch (StorageEngine.Damaged e) {
      throw unreadable(group, e);
    }
  }

  private ReadHandle readAll(int group, ReadHandle handle) {
    try {
      Exporter.readAll(handle, share -> advance(0));
      return handle;
    } catch (CancellationException e) {
      throw e;
    } catch (StoreException e) {
      throw e.isDamage() ? unreadable(group, e) : e;
    } catch (RuntimeException e) {
      throw unreadable(group, e);
    }
  }

  /**
   * Returns the error for a restored group whose records cannot be read. The message may be stored
   * in the archive, so it does not include the message of {@code cause}, which may name an entity.
   */
  private static BackupException unreadable(int group, RuntimeException cause) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        "Group "
            + Placement.groupName(group)
            + " has missing or malformed records after its restore, although all checksums match."
            + " See `pekko-raft ctl status` for the result of the scrub.",
        cause);
  }
}
