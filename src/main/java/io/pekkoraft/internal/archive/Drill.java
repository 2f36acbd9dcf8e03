package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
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
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The restore drill. It takes a {@link Fingerprint} of the running store, waits until the archive
 * has reached the same batches, and computes the fingerprint of a restore to them from the newest
 * base. Both sides have the same deletions, so the comparison is exact. Not thread-safe.
 */
final class Drill {
  private static final Logger LOG = LoggerFactory.getLogger(Drill.class);

  private static final int MAX_PASSES = 4;

  private final Archive archive;
  private final Groups groups;
  private final Archiver archiver;
  private final Patrol patrol;
  private final ClusterClock clock;
  private final IntConsumer throttle;
  private final int maxKeys;
  private Optional<Expected> expected = Optional.empty();

  private record Comparison(List<String> differences, double share) {}

  private record Expected(
      Base base, GroupLayout layout, List<BatchPosition> positions, Fingerprint fingerprint) {}

  /**
   * @param maxKeys how many changed keys it holds in memory. With more, it reads in several passes,
   *     and then compares only a part of the keys, so that its cost stays linear
   */
  Drill(
      Archive archive,
      Groups groups,
      Archiver archiver,
      Patrol patrol,
      ClusterClock clock,
      IntConsumer throttle,
      int maxKeys) {
    this.archive = archive;
    this.groups = groups;
    this.archiver = archiver;
    this.patrol = patrol;
    this.clock = clock;
    this.throttle = throttle;
    this.maxKeys = maxKeys;
  }

  void advance(Index index) {
    var due = index.current().map(Reach::base).filter(it -> it.drill() == Base.Drilled.NOT_YET);
    if (due.isEmpty()) {
      return;
    }
    // After a regrouping, a restore writes other groups than those that were read.
    expected = expected.filter(it -> it.layout().first() >= index.groups().first());
    if (!expected.map(Expected::base).equals(due)) {
      expected = Optional.of(readStore(due.get()));
    }
    var store = expected.orElseThrow();
    archiver.written().filter(it -> hasReached(it, store)).ifPresent(it -> compare(it, store));
  }

  private Expected readStore(Base base) {
    try (var cut = groups.openCut()) {
      var positions = Groups.positionsAt(cut.fences(), groups.survey(cut.layout()));
      // Each base has other hashes, so that partial drills compare other keys.
      var fingerprint = new Fingerprint(cut.layout(), base.offset());
      for (var group = 0; group < positions.size(); group++) {
        for (var page = cut.nextPage(group); page.size() > 0; page = cut.nextPage(group)) {
          fingerprint.add(group, page, key -> true);
          pace(page.size());
        }
      }
      return new Expected(base, cut.layout(), positions, fingerprint);
    }
  }

  private void pace(long bytes) {
    if (!groups.isArchiver()) {
      throw new CancellationException("The restore drill is no longer needed from this node.");
    }
    throttle.accept((int) bytes);
  }

  private static boolean hasReached(Index index, Expected store) {
    return index.current().filter(it -> it.base().equals(store.base())).isPresent()
        && index.groups().equals(store.layout())
        && IntStream.range(0, store.positions().size())
            .allMatch(it -> index.positions().get(it).batch() >= store.positions().get(it).batch());
  }

  private void compare(Index index, Expected store) {
    var comparison = new AtomicReference<>(new Comparison(List.of(), 0));
    var damage = Archive.damageOf(() -> comparison.set(comparisonWith(store, index)));
    if (damage.isPresent() && !withdrawsDamage(index, store.base())) {
      throw damage.get(); // It was gone at the second look, so the drill is repeated.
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
    archiver.update(index.mark().claim(), inventory -> inventory.with(store.base(), result));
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

  private boolean withdrawsDamage(Index index, Base base) {
    if (!patrol.checkBase(index, base, () -> stepsOf(index, base).verifyBase(this::pace))) {
      return true;
    }
    var steps = stepsOf(index, base);
    Runnable rest =
        () -> {
          while (steps.applyNext((group, changes) -> {}, this::pace)) {}
        };
    return Archive.damageOf(rest).isPresent()
        && !patrol.checkStep(index, steps.nextSegment(), rest);
  }

  private RollForward stepsOf(Index index, Base base) {
    return new RollForward(new Catalog(archive, index), base, index.end());
  }

  private Comparison comparisonWith(Expected store, Index index) {
    var compared = 0;
    for (var pass = 0; pass < MAX_PASSES && compared < Fingerprint.BUCKETS; pass++) {
      var changed = new ChangedKeys(compared, maxKeys);
      var restored = store.fingerprint().emptyCopy();
      var differences =
          restore(index, store, changed, restored).equals(store.positions())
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
   * Adds one part of the keys: those that the segments have changed, and the rest from the base.
   */
  private List<BatchPosition> restore(
      Index index, Expected store, ChangedKeys changed, Fingerprint restored) {
    var steps = stepsOf(index, store.base()).endingAt(store.positions());
    while (steps.applyNext(
        (group, changes) -> restored.apply(group, changes, changed), this::pace)) {}
    for (var part = 0; part < steps.base().info().eventGroups(); part++) {
      steps.readPages(
          part, (group, page) -> restored.add(group, page, changed::isUnchanged), this::pace);
    }
    return steps.positions();
  }
}
