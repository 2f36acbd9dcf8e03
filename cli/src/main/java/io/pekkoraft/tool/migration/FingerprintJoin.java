package io.pekkoraft.tool.migration;

import io.pekkoraft.tool.migration.FingerprintTable.OfId;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Pairs the {@link Fingerprint} that each persistence id has in the source of an import with the
 * fingerprint that the id has in the target. An import copies another journal (the source) into
 * this library's event store (the target), and a fingerprint is a compact summary of an id's rows
 * that changes when the rows change. Each pair is emitted as an {@link IdChange}, from which {@link
 * ImportPlan} decides what to copy.
 *
 * <p>An import can be run repeatedly, and each run copies what has changed. The application is
 * stopped during the final run, and looking up each id on disk would lengthen that downtime.
 * Because both sides are sorted by id, this class performs a merge join instead, which reads each
 * side once.
 */
final class FingerprintJoin {
  private final Iterator<OfId> target;
  private final Consumer<IdChange> changes;
  private Optional<OfId> nextOfTarget;
  private String id = "";
  private Fingerprint sum = Fingerprint.NONE;

  FingerprintJoin(FingerprintTable target, Consumer<IdChange> changes) {
    this.target = target.all().iterator();
    this.changes = changes;
    advance();
  }

  /**
   * Adds a fingerprint from the scan of the source. The ids must arrive in the order that {@link
   * SourceIndex#scan} specifies. Consecutive fingerprints with the same id are summed.
   */
  void add(String nextId, Fingerprint rows) {
    if (!nextId.equals(id)) {
      CopyFailures.require(precedes(id, nextId), "The source has not sorted its persistence ids.");
      endId();
      passTargetWhile(old -> precedes(old.id(), nextId));
      id = nextId;
    }
    sum = sum.plus(rows);
  }

  void end() {
    endId();
    passTargetWhile(old -> true);
  }

  private void endId() {
    if (!sum.equals(Fingerprint.NONE)) {
      var same = nextOfTarget.filter(old -> old.id().equals(id));
      changes.accept(new IdChange(id, same.map(OfId::value).orElse(Fingerprint.NONE), sum));
      same.ifPresent(old -> advance());
      sum = Fingerprint.NONE;
    }
  }

  private void passTargetWhile(Predicate<OfId> isOnlyInTarget) {
    for (; nextOfTarget.filter(isOnlyInTarget).isPresent(); advance()) {
      changes.accept(
          new IdChange(nextOfTarget.get().id(), nextOfTarget.get().value(), Fingerprint.NONE));
    }
  }

  private void advance() {
    nextOfTarget = target.hasNext() ? Optional.of(target.next()) : Optional.empty();
  }

  private static boolean precedes(String id, String other) {
    return Arrays.compareUnsigned(DiskTables.key(id), DiskTables.key(other)) < 0;
  }
}
