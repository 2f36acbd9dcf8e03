package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.tool.migration.Fingerprint.Part;

/**
 * The rules that the rows of another journal (a {@link MigrationSource}) must satisfy to be copied
 * into the event store, together with the options by which the operator has accepted exceptions.
 * For example, a value must not exceed the event store's size limit, and the offsets of an entity's
 * events must ascend.
 *
 * <p>The rules are checked before the first write. Otherwise a copy could fail after hours, or
 * could store a history from which an entity recovers a different state than in the source.
 *
 * @param findings collects the violations of the rules
 * @param skipsOutdatedSnapshots true if a snapshot that is too large is omitted, provided that its
 *     entity has a newer snapshot
 * @param acceptsUnorderedOffsets true if an event may have a lower offset than the previous event
 *     of the same entity
 * @param renamesAkkaClasses true if the names of Akka's classes in manifests may be replaced with
 *     Pekko's names (see {@link AkkaClasses})
 */
public record RowRules(
    SourceFindings findings,
    boolean skipsOutdatedSnapshots,
    boolean acceptsUnorderedOffsets,
    boolean renamesAkkaClasses) {
  /**
   * The part of the event store's size limit that is reserved for the keys, manifests and tags that
   * accompany a payload.
   */
  private static final int MARGIN_BYTES = 64 << 10;

  /**
   * The identity, position and size of a row, without its content.
   *
   * @param number the row's sequence number or revision
   */
  public record Outline(Part part, String id, long number, long offset, long bytes) {
    static Outline of(SourceRow row) {
      var item = row.item();
      return new Outline(item.part(), row.id(), item.number(), row.offset(), item.bytes());
    }

    public String name() {
      var kind =
          switch (part) {
            case EVENTS -> "Event ";
            case SNAPSHOTS -> "Snapshot ";
            case STATE -> "Revision ";
          };
      return kind + number + " of " + id;
    }
  }

  public static int maxBytes(Part part) {
    var limit =
        switch (part) {
          case EVENTS -> SizeLimit.EVENTS;
          case SNAPSHOTS -> SizeLimit.SNAPSHOT;
          case STATE -> SizeLimit.STATE;
        };
    return limit.bytes() - MARGIN_BYTES;
  }

  /**
   * Checks the size, the number and the offset of a row, and reports any violation to the findings.
   *
   * @param previousOffset the offset of an earlier row of the same persistence id, which this row's
   *     offset must not be lower than, or 0 to skip that comparison
   * @param offsetLimit the exclusive upper bound for the row's offset
   */
  public void check(Outline row, long previousOffset, long offsetLimit) {
    var isSnapshot = row.part == Part.SNAPSHOTS;
    if (row.bytes > maxBytes(row.part)) {
      findings.obstacle(
          "At most "
              + maxBytes(row.part)
              + " bytes of a value can be copied. Replace it by a smaller one."
              + (isSnapshot
                  ? " If the entity has a newer snapshot, --skip-outdated-snapshots leaves out the"
                      + " oversized one."
                  : ""),
          row.name() + " has " + row.bytes + " bytes");
    }
    if (Math.min(row.number, row.offset) < (isSnapshot ? 0 : 1) || row.offset >= offsetLimit) {
      findings.obstacle(
          "A sequence number, revision or offset is not between 1 and 2^53. Correct the row.",
          row.name());
    } else if (row.offset < previousOffset) {
      findings.ambiguity(
          acceptsUnorderedOffsets,
          "An event has a lower offset than the previous event of its entity, so projections"
              + " receive the two out of order. --accept-unordered-offsets copies the offsets"
              + " unchanged.",
          row.name());
    }
  }

  public void checkManifest(Outline row, String manifest) {
    if (manifest.startsWith(AkkaClasses.PACKAGE)) {
      var outcome =
          AkkaClasses.nameInPekko(manifest).isPresent()
              ? ""
              : " (no Pekko equivalent is known, so it is not renamed)";
      findings.ambiguity(
          renamesAkkaClasses,
          "A manifest names a class of Akka, which Pekko can't load. --rename-akka-classes stores"
              + " Pekko's name instead. Unconfirmed deliveries keep their akka:// addresses, and"
              + " never arrive: see docs/journal/migration.md#from-akka.",
          row.name() + ": " + manifest + outcome);
    }
  }

  /**
   * Returns the row to store, with the name of an Akka class in its payload's manifest replaced by
   * Pekko's name, if Pekko has such a class.
   *
   * @throws IllegalStateException if the row needs renaming although the operator has not allowed
   *     it. {@link #checkManifest} rejects such a row before the copy starts, so this happens only
   *     if the source has changed since that check
   */
  SourceRow renamed(SourceRow row) {
    var renamed = AkkaClasses.renamed(row);
    CopyFailures.require(renamesAkkaClasses || renamed == row, CopyFailures.MOVED);
    return renamed;
  }

  public void reportSkipped(Outline snapshot) {
    findings.difference("Outdated snapshots that are too large are left out.", snapshot.name());
  }

  public void reportDeletedEnd(Outline last) {
    findings.obstacle(
        "The last event of an id is marked as deleted, but earlier ones are not, so its sequence"
            + " number can't be kept. Persist one more event for this id.",
        last.name());
  }

  public void reportSharedOffset(Outline row) {
    findings.obstacle(
        "Several rows have the same offset, so queries would find only one. Give each its own.",
        row.name() + " has the offset " + row.offset);
  }
}
