package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.TableLoader;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.internal.store.schema.Regrouping;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Writes the data of a backed-up event store into the databases of a new cluster ({@link
 * StagedGroups}), which may have a different number of event groups (the Raft groups that store the
 * event store's entities). The groups of the backup are called the <em>old groups</em>, and the
 * groups of the new cluster the <em>new groups</em>. If the number of groups is the same, the files
 * are copied unchanged. Otherwise, each key is rewritten into the new group to which it belongs;
 * see {@link Regrouping}.
 *
 * <p>Call {@link #fill} for each old group in ascending order, then {@link #write} for the changes
 * that follow the backup, and finally {@link #finish}. The methods block.
 *
 * <p>This class does not record its progress. After a crash, the caller resumes the sequence at the
 * first call whose effect was not yet durable, or at any earlier call.
 */
public final class GroupRewrite {

  /**
   * The approximate factor by which keys and values are compressed in a RocksDB table file. It is
   * used only to estimate the progress.
   */
  private static final int COMPRESSION = 2;

  private final StagedGroups staged;
  private final StoreFiles files;
  private final Regrouping regrouping;
  private final Path scratch;

  /**
   * Creates a rewrite from {@code oldCount} groups to {@code newCount} groups.
   *
   * @param staged the databases of the new groups. They may cover only some of the new groups
   * @param scratch a temporary directory that holds one old group at a time. This class creates and
   *     deletes the directory
   */
  public GroupRewrite(
      StagedGroups staged, StoreFiles files, int oldCount, int newCount, Path scratch) {
    this.staged = staged;
    this.files = files;
    this.regrouping = new Regrouping(new GroupLayout(oldCount), new GroupLayout(newCount));
    this.scratch = scratch;
  }

  private boolean keepsGroups() {
    return regrouping.from().equals(regrouping.to());
  }

  /**
   * Returns the new groups in {@code staged} that receive keys from the old group {@code source}.
   */
  private List<Integer> targetsOf(int source) {
    return regrouping.targetsOf(source).stream().filter(staged::includes).toList();
  }

  /**
   * Returns true if any new group in {@code staged} receives keys from the old group {@code
   * source}.
   */
  public boolean needs(int source) {
    return !targetsOf(source).isEmpty();
  }

  /**
   * Durably copies the data of the old group {@code source} from a backup into the new groups that
   * need it. If {@code source} is the first old group from which a new group receives keys, the new
   * group's existing data is discarded first.
   *
   * @param progress receives byte counts that add up to {@link BackupDirectory#bytesOfGroup} if the
   *     group is needed. The callback may block to slow down the copy, or throw to abort it
   * @throws io.pekkoraft.admin.backup.BackupException if a file that is read from the backup is
   *     corrupt or missing
   */
  public void fill(BackupDirectory backup, int source, LongConsumer progress) {
    if (keepsGroups()) {
      staged.fill(backup, source, progress);
    } else if (needs(source)) {
      targetsOf(source).stream()
          .filter(group -> regrouping.sourcesOf(group).get(0) == source)
          .forEach(staged::create);
      var left = new AtomicLong(backup.bytesOfGroup(source));
      rewrite(
          backup,
          source,
          size -> {
            var part = Math.min(left.get(), size / COMPRESSION);
            left.addAndGet(-part);
            progress.accept(part);
          });
      progress.accept(left.get());
    }
  }

  /**
   * Restores an old group into the scratch directory, and distributes its keys to the new groups.
   *
   * @param onPage receives the size in bytes of each page of keys. It is called with 0 while the
   *     files are being copied
   */
  private void rewrite(BackupDirectory backup, int source, LongConsumer onPage) {
    var setAside = Mutations.builder();
    try (var loader =
        new TableLoader(
            name -> staged.replicasOf(PlacementTable.numberOf(name).orElseThrow()),
            TableLoader.TABLE_BYTES)) {
      StagedGroups.readPages(
          backup,
          source,
          files,
          scratch,
          page -> {
            regrouping
                .divideData(page, source, setAside)
                .forEach((group, part) -> loader.add(Placement.groupName(group), part));
            onPage.accept(page.size());
          },
          copied -> onPage.accept(0));
      loader.finish();
    } finally {
      // Delete the scratch directory durably. Its files may still contain the bytes of data that
      // the application has deleted, which must not stay on disk.
      files.delete(scratch);
      files.sync(scratch.getParent());
    }
    targetsOf(source).forEach(group -> staged.write(group, setAside.build()));
    staged.flush();
  }

  /**
   * Applies changes of the old group {@code source} to the new groups. The changes are durable
   * after {@link StagedGroups#flush}.
   */
  public void write(int source, Mutations changes) {
    if (keepsGroups()) {
      staged.write(source, changes);
    } else if (needs(source)) {
      regrouping.divide(changes, source).forEach(staged::write);
    }
  }

  /**
   * Returns an upper bound for the offsets (positions in the order of all writes) of the backed-up
   * cluster, as far as the restored data shows them:
   *
   * <ul>
   *   <li>The result is at least the highest offset that the groups have stored.
   *   <li>Offsets are derived from the clock (see {@code HybridClock}). After a clock fault, a
   *       group's offsets may stay ahead of the clock, and the group stores the difference. The
   *       result is then at least the offset that this group can have reached by {@code nowMicros}.
   * </ul>
   *
   * The backed-up cluster may have kept writing after the backup. The result normally need not
   * cover those writes, because the restored cluster derives its offsets from a later time, which
   * makes the new offsets higher anyway.
   *
   * <p>Unlike {@link StagedGroups#offsetBound}, this method also works before {@link #finish} has
   * been called.
   */
  public long offsetBound(long nowMicros) {
    var bound = staged.offsetBound(nowMicros);
    if (keepsGroups()) {
      return bound;
    }
    return regrouping.to().numbers().stream()
        .flatMap(group -> staged.notAdopted(group).stream())
        .mapToLong(store -> store.read(handle -> Regrouping.offsetBound(handle, nowMicros)))
        .reduce(bound, Math::max);
  }

  /**
   * Completes the rewrite by merging the records that describe an old group as a whole, such as its
   * last offset, so that each new group continues where its old groups ended. Call this method
   * before {@link StagedGroups#offsetBound} and {@link StagedGroups#raiseCeiling}, which read these
   * records. The method writes the same keys on each node, so the replicas of a group stay
   * identical even if each node restores its own replica. Its duration does not depend on the
   * amount of data.
   */
  public void finish() {
    if (keepsGroups()) {
      return;
    }
    for (var group : regrouping.to().numbers()) {
      for (var store : staged.notAdopted(group)) {
        store.write(store.read(handle -> regrouping.finish(handle, group)));
      }
    }
  }
}
