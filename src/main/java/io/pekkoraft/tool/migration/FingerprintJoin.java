package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.tool.migration.FingerprintTable.OfId;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Pairs the fingerprints of the source with those of the target. Both are sorted, so an id needs no
 * lookup on disk, which keeps the final copy short.
 */
final class FingerprintJoin {
  private final Iterator<OfId> held;
  private final Consumer<Pair> pairs;
  private Optional<OfId> nextHeld;
  private String id = "";
  private Fingerprint sum = Fingerprint.NONE;

  /** A side that lacks the id has {@link Fingerprint#NONE}. */
  record Pair(String id, Fingerprint kept, Fingerprint wanted) {
    static Pair decode(DiskTables.Entry entry) {
      var in = new RecordInput(entry.value());
      return new Pair(in.text(), Fingerprint.read(in), Fingerprint.read(in));
    }

    byte[] encode() {
      return wanted.write(kept.write(new RecordOutput().text(id))).toArray();
    }

    long missingEvents() {
      return wanted.events().count() - kept.events().count();
    }
  }

  FingerprintJoin(FingerprintTable held, Consumer<Pair> pairs) {
    this.held = held.all().iterator();
    this.pairs = pairs;
    advance();
  }

  /** See {@link SourceIndex#scan}. */
  void add(String nextId, Fingerprint rows) {
    if (!nextId.equals(id)) {
      CopyFailures.require(precedes(id, nextId), "The source has not sorted its persistence ids.");
      endId();
      passHeldWhile(old -> precedes(old.id(), nextId));
      id = nextId;
    }
    sum = sum.plus(rows);
  }

  void end() {
    endId();
    passHeldWhile(old -> true);
  }

  private void endId() {
    if (!sum.equals(Fingerprint.NONE)) {
      var same = nextHeld.filter(old -> old.id().equals(id));
      pairs.accept(new Pair(id, same.map(OfId::value).orElse(Fingerprint.NONE), sum));
      same.ifPresent(old -> advance());
      sum = Fingerprint.NONE;
    }
  }

  private void passHeldWhile(Predicate<OfId> isOnlyHeld) {
    for (; nextHeld.filter(isOnlyHeld).isPresent(); advance()) {
      pairs.accept(new Pair(nextHeld.get().id(), nextHeld.get().value(), Fingerprint.NONE));
    }
  }

  private void advance() {
    nextHeld = held.hasNext() ? Optional.of(held.next()) : Optional.empty();
  }

  private static boolean precedes(String id, String other) {
    return Arrays.compareUnsigned(DiskTables.key(id), DiskTables.key(other)) < 0;
  }
}
