package io.pekkoraft.tool.migration;

import io.pekkoraft.tool.migration.FingerprintTable.OfId;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Pairs the fingerprint that each id has in the source with the one that it has in the target.
 *
 * <p>A lookup on disk for each id would lengthen the final copy, during which the application is
 * stopped. Both sides are sorted by id, so this is a merge join, which reads each side once.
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

  /** See {@link SourceIndex#scan}. */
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
