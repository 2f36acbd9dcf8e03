package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.backup.GroupViews;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.values.RestoreDrillValue;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The restore drill: after each base backup, it tests that a restore gives the data of the running
 * store. Checksums can't show that, because a key that a bug has left out of the backup fails no
 * checksum.
 *
 * <p>A real restore would need the disk space for a second store. So the drill compares {@link
 * Fingerprint}s:
 *
 * <ol>
 *   <li>It reads the running store at one instant, say after batch 930, and computes its
 *       fingerprint.
 *   <li>It waits until the archive has batch 930.
 *   <li>It reads the newest base backup and the segments up to that batch with the code of a
 *       restore, and computes their fingerprint.
 * </ol>
 *
 * <p>Both sides are at the same batch, so any difference is a fault. The result goes into the
 * catalog. Not thread-safe.
 */
final class Drill {
  private static final Logger LOG = LoggerFactory.getLogger(Drill.class);

  private static final int MAX_PASSES = 4;

  private final Archive archive;
  private final Supplier<GroupViews> views;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final ClusterClock clock;
  private final IntConsumer throttle;
  private final int maxKeys;

  /** The result of step 1, kept until step 3 has ended. */
  private Optional<Expected> expected = Optional.empty();

  /** The result of step 3, with the share of the keys that were compared, from 0 to 1. */
  private record Comparison(List<String> differences, double share) {}

  private record Expected(
      BaseBackup base, List<BatchPosition> positions, Fingerprint fingerprint) {}

  /**
   * @param maxKeys how many changed keys it holds in memory. With more, it reads in several passes,
   *     and then compares only a part of the keys, so that its cost stays linear
   */
  Drill(
      Archive archive,
      Supplier<GroupViews> views,
      Archiver archiver,
      DamageCheck damageCheck,
      ClusterClock clock,
      IntConsumer throttle,
      int maxKeys) {
    this.archive = archive;
    this.views = views;
    this.archiver = archiver;
    this.damageCheck = damageCheck;
    this.clock = clock;
    this.throttle = throttle;
    this.maxKeys = maxKeys;
  }

  /** Takes the steps that are possible now, if the newest base backup has had no drill. */
  void advance(Catalog catalog) {
    var due =
        catalog
            .currentChain()
            .map(BackupChain::base)
            .filter(it -> it.drill() == BaseBackup.DrillResult.NOT_YET);
    if (due.isEmpty()) {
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
    try (var cut = views.get()) {
      var positions = cut.positions();
      // The seed differs for each base backup, so that partial drills compare different keys.
      var fingerprint = new Fingerprint(new GroupLayout(positions.size()), base.offset());
      for (var index = 0; index < positions.size(); index++) {
        var group = index;
        cut.readPages(
            group,
            page -> {
              fingerprint.add(group, page, key -> true);
              throttleOrCancel(page.size());
            });
      }
      return new Expected(base, positions, fingerprint);
    }
  }

  private void throttleOrCancel(long bytes) {
    if (archiver.catalogIfWriting().isEmpty()) {
      throw new CancellationException("The restore drill is no longer needed from this node.");
    }
    throttle.accept((int) bytes);
  }

  private static boolean hasReached(Catalog catalog, Expected store) {
    return catalog.currentChain().filter(it -> it.base().equals(store.base())).isPresent()
        && IntStream.range(0, store.positions().size())
            .allMatch(
                it -> catalog.positions().get(it).batch() >= store.positions().get(it).batch());
  }

  private void compare(Catalog catalog, Expected store) {
    var comparison = new AtomicReference<>(new Comparison(List.of(), 0));
    var damage = Archive.damageOf(() -> comparison.set(comparisonWith(store, catalog)));
    if (damage.isPresent() && !confirmsDamage(catalog, store.base())) {
      throw damage.get(); // The second read found no damage, so the next run repeats the drill.
    }
    var failure =
        damage
            .map(BackupException::getMessage)
            .or(() -> comparison.get().differences().stream().findFirst().map(this::describe));
    var result =
        new RestoreDrillValue(
            Instant.ofEpochMilli(clock.baselineMicros() / 1000), failure, comparison.get().share());
    failure.ifPresentOrElse(
        reason -> LOG.error("The restore drill has failed. {}", reason),
        () -> LOG.info("The restore drill has passed: the archive restores the running store."));
    archiver.update(catalog.generation(), inventory -> inventory.with(store.base(), result));
    expected = Optional.empty();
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

  /** Each pass compares as many buckets of keys as fit into memory. */
  private Comparison comparisonWith(Expected store, Catalog catalog) {
    var compared = 0;
    for (var pass = 0; pass < MAX_PASSES && compared < Fingerprint.BUCKETS; pass++) {
      var changed = new ChangedKeys(compared, maxKeys);
      var restored = store.fingerprint().emptyCopy();
      var differences =
          restore(catalog, store, changed, restored).equals(store.positions())
              ? restored.differencesFrom(store.fingerprint(), compared, changed.endBucket())
              : List.of("it has other batches");
      compared = changed.endBucket();
      if (!differences.isEmpty()) {
        return new Comparison(differences, (double) compared / Fingerprint.BUCKETS);
      }
    }
    return new Comparison(List.of(), (double) compared / Fingerprint.BUCKETS);
  }

  /**
   * Computes the fingerprint of a restore, for the buckets that {@code changed} covers. It reads
   * the segments first, so that it knows which keys of the base backup they have replaced. Returns
   * the positions that the restore has reached.
   */
  private List<BatchPosition> restore(
      Catalog catalog, Expected store, ChangedKeys changed, Fingerprint restored) {
    var rollForward =
        RollForward.of(archive, catalog, store.base(), catalog.end()).endingAt(store.positions());
    while (rollForward.applyNext(
        (group, changes) -> restored.apply(group, changes, changed), this::throttleOrCancel)) {}
    for (var part = 0; part < rollForward.base().info().eventGroups(); part++) {
      rollForward.readPages(
          part,
          (group, page) -> restored.add(group, page, changed::isUnchanged),
          this::throttleOrCancel);
    }
    return rollForward.positions();
  }
}
