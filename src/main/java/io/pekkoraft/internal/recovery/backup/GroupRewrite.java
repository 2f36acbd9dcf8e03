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
 * Writes the data of a store's old groups into {@link StagedGroups}, whose number may differ. If it
 * is the same, the files are copied as they are. Otherwise each key is rewritten: see {@link
 * Regrouping}.
 *
 * <p>Call {@link #fill} for each old group in ascending order, then {@link #write} for the later
 * changes, and {@link #finish} at the end. This class has no state. So after a crash, go on from
 * any earlier call whose predecessors were durable. The methods block.
 */
public final class GroupRewrite {

  /** About how much smaller keys and values are in a table. It only scales the progress. */
  private static final int COMPRESSION = 2;

  private final StagedGroups staged;
  private final StoreFiles files;
  private final Regrouping regrouping;
  private final Path scratch;

  /**
   * @param staged may have only some of the new groups
   * @param scratch a directory for one old group at a time, which is created and deleted again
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

  /** The staged groups that get keys of an old group. */
  private List<Integer> targetsOf(int source) {
    return regrouping.targetsOf(source).stream().filter(staged::includes).toList();
  }

  /** Whether a staged group needs anything of an old group. */
  public boolean needs(int source) {
    return !targetsOf(source).isEmpty();
  }

  /**
   * Durably adds an old group of a backup, if it is needed. The first old group of a new one
   * replaces what that has.
   *
   * @param progress gets {@link BackupDirectory#bytesOfGroup} in parts, and may pause or throw
   * @throws io.pekkoraft.admin.backup.BackupException if the backup is damaged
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
   * @param onPage gets the size of each page, and 0 while the files are copied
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
      // Durably, because it may have deleted data, and no later step would look for it.
      files.delete(scratch);
      files.sync(scratch.getParent());
    }
    targetsOf(source).forEach(group -> staged.write(group, setAside.build()));
    staged.flush();
  }

  /** Applies changes of an old group. They are durable after {@link StagedGroups#flush}. */
  public void write(int source, Mutations changes) {
    if (keepsGroups()) {
      staged.write(source, changes);
    } else if (needs(source)) {
      regrouping.divide(changes, source).forEach(staged::write);
    }
  }

  /** Like {@link StagedGroups#offsetBound}, but also correct before {@link #finish}. */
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
   * Lets each new group continue where its old ones end. Call it before {@link
   * StagedGroups#offsetBound} and {@link StagedGroups#raiseCeiling}. It gives the same keys on each
   * node, and its time does not depend on the amount of data.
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
