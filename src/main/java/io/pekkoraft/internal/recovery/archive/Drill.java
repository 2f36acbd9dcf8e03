package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.values.RestoreDrillValue;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.GroupHandles;
import io.pekkoraft.internal.recovery.backup.ScratchSpace;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The restore drill: after each base backup, it tests that a restore gives the data of the running
 * store. Checksums can't show that, because a key that a bug has left out of the backup fails no
 * checksum.
 *
 * <ol>
 *   <li>It reads the running store at one instant, say after batch 930, and computes the {@link
 *       Fingerprint} of each group.
 *   <li>It waits until the archive has batch 930.
 *   <li>It restores one group after the other up to that batch into the {@link ScratchSpace}, with
 *       the code of a real restore, and computes its fingerprint.
 * </ol>
 *
 * <p>Both sides are at the same batch, so any difference is a fault. The result goes into the
 * catalog. The methods block. Not thread-safe.
 */
final class Drill {

  private static final Logger LOG = LoggerFactory.getLogger(Drill.class);

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final Node node;

  /** The result of step 1, kept until step 3 has ended. */
  private Optional<Expected> expected = Optional.empty();

  /** The base backup whose drill was given up. */
  private Optional<BaseBackup> skipped = Optional.empty();

  /**
   * What the drill needs of its node.
   *
   * @param store opens read handles of the running store, which pauses the writes briefly
   * @param throttle gets the size of each read, and may pause
   * @param eraseWithin see {@code pekko-raft.event-store.erase-within}
   */
  record Node(
      Supplier<GroupHandles> store,
      ScratchSpace scratch,
      ClusterClock clock,
      IntConsumer throttle,
      Duration eraseWithin) {}

  private record Expected(
      BaseBackup base, List<BatchPosition> positions, List<Fingerprint> fingerprints) {}

  Drill(Archive archive, Archiver archiver, DamageCheck damageCheck, Node node) {
    this.archive = archive;
    this.archiver = archiver;
    this.damageCheck = damageCheck;
    this.node = node;
  }

  /** Takes the steps that are possible now, if the newest base backup has had no drill. */
  void advance(Catalog catalog) {
    var due =
        catalog
            .currentChain()
            .map(BackupChain::base)
            .filter(it -> it.drill() == BaseBackup.DrillResult.NOT_YET);
    if (due.isEmpty() || due.equals(skipped)) {
      return;
    }
    if (!expected.map(Expected::base).equals(due)) {
      expected = Optional.of(readStore(due.get()));
    }
    var store = expected.orElseThrow();
    archiver
        .catalogIfWriting()
        .filter(it -> hasReached(it, store))
        .ifPresent(it -> compare(it, store));
  }

  private Expected readStore(BaseBackup base) {
    // A damaged base is reported by step 3.
    Archive.damageOf(() -> requirePossible(base, archive.base(base)));
    try (var handles = node.store().get()) {
      var fingerprints = new ArrayList<Fingerprint>();
      for (var group = 0; group < handles.positions().size(); group++) {
        var fingerprint = new Fingerprint();
        handles.readPages(
            group,
            page -> {
              fingerprint.add(page);
              throttleOrCancel(page.size());
            });
        fingerprints.add(fingerprint);
      }
      return new Expected(base, handles.positions(), fingerprints);
    }
  }

  /** Spares the running store a read that no restore could follow. */
  private void requirePossible(BaseBackup base, BackupDirectory files) {
    requireInTime(base, files.oldestDeletion());
    IntStream.range(0, files.positions().size())
        .forEach(group -> node.scratch().requireRoom(files.bytesOfGroup(group)));
  }

  /** A base backup has deleted data, which must not be on a node's disk after its deadline. */
  private void requireInTime(BaseBackup base, Instant oldestDeletion) {
    if (now().isAfter(oldestDeletion.plus(node.eraseWithin()))) {
      skipped = Optional.of(base);
      LOG.warn(
          "The newest base backup gets no restore drill, because that would keep deleted data on"
              + " this node for longer than pekko-raft.event-store.erase-within. Run `pekko-raft"
              + " ctl request-base`, and raise that setting if this happens again.");
      throw new CancellationException("The restore drill is too late.");
    }
  }

  /** An operator who was told that this node has erased must not find the data there again. */
  private void requireNotErased(BaseBackup base, Instant oldestDeletion) {
    if (node.scratch().isErased(oldestDeletion)) {
      skipped = Optional.of(base);
      LOG.warn(
          "The newest base backup gets no restore drill, because that may bring back data which"
              + " this node has erased. Run `pekko-raft ctl request-base`.");
      throw new CancellationException("An erasure has overtaken the restore drill.");
    }
  }

  private Instant now() {
    return Instant.ofEpochMilli(node.clock().baselineMicros() / 1000);
  }

  private void throttleOrCancel(long bytes) {
    if (archiver.catalogIfWriting().isEmpty()) {
      throw new CancellationException("The restore drill is no longer needed from this node.");
    }
    node.throttle().accept((int) bytes);
  }

  private static boolean hasReached(Catalog catalog, Expected store) {
    return catalog.currentChain().filter(it -> it.base().equals(store.base())).isPresent()
        && IntStream.range(0, store.positions().size())
            .allMatch(
                it -> catalog.positions().get(it).batch() >= store.positions().get(it).batch());
  }

  private void compare(Catalog catalog, Expected store) {
    var differences = new ArrayList<String>();
    var damage =
        Archive.damageOf(
            () ->
                IntStream.range(0, store.positions().size())
                    .forEach(it -> differenceOf(it, catalog, store).ifPresent(differences::add)));
    if (damage.isPresent() && !confirmsDamage(catalog, store.base())) {
      throw damage.get(); // The second read found no damage, so the next run repeats the drill.
    }
    var failure =
        damage
            .map(BackupException::getMessage)
            .or(() -> differences.stream().findFirst().map(this::describe));
    var result = new RestoreDrillValue(now(), failure);
    failure.ifPresentOrElse(
        reason -> LOG.error("The restore drill has failed. {}", reason),
        () -> LOG.info("The restore drill has passed: the archive restores the running store."));
    archiver.update(catalog.generation(), inventory -> inventory.with(store.base(), result));
    expected = Optional.empty();
  }

  private Optional<String> differenceOf(int group, Catalog catalog, Expected store) {
    var steps =
        RollForward.of(archive, catalog, store.base(), catalog.end()).endingAt(store.positions());
    Optional<String> difference;
    try {
      var restored = restore(group, store.base(), steps);
      difference =
          steps.positions().equals(store.positions())
              ? restored.differenceFrom(store.fingerprints().get(group))
              : Optional.of("has other batches");
    } catch (StorageEngine.Damaged e) {
      difference = Optional.of("can't be read (" + e.getMessage() + ")");
    }
    return difference.map(it -> Placement.groupName(group) + " " + it);
  }

  private Fingerprint restore(int group, BaseBackup base, RollForward steps) {
    var oldestDeletion = steps.base().oldestDeletion();
    requireInTime(base, oldestDeletion);
    try (var scratch = node.scratch().open(group, steps.base().bytesOfGroup(group))) {
      requireNotErased(base, oldestDeletion);
      LongConsumer progress =
          bytes -> {
            scratch.requireUsable();
            requireInTime(base, oldestDeletion);
            throttleOrCancel(bytes);
          };
      var staged = scratch.staged();
      steps.readBase(files -> staged.fill(files, group, progress));
      while (steps.applyNext(staged::write, progress)) {}
      var restored = new Fingerprint();
      staged.readPages(
          group,
          page -> {
            restored.add(page);
            progress.accept(page.size());
          });
      return restored;
    }
  }

  private String describe(String difference) {
    return "A restore from ["
        + archive.store()
        + "] differs from the running store: "
        + difference
        + ". Either may be wrong, so the older bases stay. See `pekko-raft ctl status` for the"
        + " scrub's result.";
  }

  /** Looks for the object that has failed the drill, and returns whether it is recorded as lost. */
  private boolean confirmsDamage(Catalog catalog, BaseBackup base) {
    if (!damageCheck.checkBase(
        catalog,
        base,
        () ->
            RollForward.of(archive, catalog, base, catalog.end())
                .verifyBase(this::throttleOrCancel))) {
      return true;
    }
    var rollForward = RollForward.of(archive, catalog, base, catalog.end());
    Runnable rest =
        () -> {
          while (rollForward.verifyNext(this::throttleOrCancel)) {}
        };
    return Archive.damageOf(rest).isPresent()
        && !damageCheck.checkSegment(catalog, rollForward.nextSegment(), rest);
  }
}
