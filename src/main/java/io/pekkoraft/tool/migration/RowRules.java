package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.tool.migration.Fingerprint.Part;

/**
 * What the rows of every source must fulfil, with the operator's decisions.
 *
 * <p>They are checked before the first write. Otherwise a copy could fail after hours, or store a
 * history that recovers differently than in the source.
 *
 * @param skipsOutdatedSnapshots whether a snapshot that is too large is left out if its id has a
 *     newer one
 * @param acceptsUnorderedOffsets whether an event may have a lower offset than its predecessor
 * @param renamesAkkaClasses see {@link AkkaClasses}
 */
public record RowRules(
    SourceFindings findings,
    boolean skipsOutdatedSnapshots,
    boolean acceptsUnorderedOffsets,
    boolean renamesAkkaClasses) {
  /** For the keys, manifests and tags beside a payload. */
  private static final int MARGIN_BYTES = 64 << 10;

  /** A row without its content. */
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
   * @param previousOffset of the id's previous row in the same part, or 0
   * @param offsetLimit the lowest offset that is too high
   */
  public void check(Outline row, long previousOffset, long offsetLimit) {
    var isSnapshot = row.part == Part.SNAPSHOTS;
    if (row.bytes > maxBytes(row.part)) {
      findings.obstacle(
          "At most "
              + maxBytes(row.part)
              + " bytes of a value can be copied. Replace it by a smaller one."
              + (isSnapshot
                  ? " If a newer snapshot exists, --skip-outdated-snapshots leaves it out."
                  : ""),
          row.name() + " has " + row.bytes + " bytes");
    }
    if (Math.min(row.number, row.offset) < (isSnapshot ? 0 : 1) || row.offset >= offsetLimit) {
      findings.obstacle(
          "A number or an offset is not between 1 and 2^53. Correct the row.", row.name());
    } else if (row.offset < previousOffset) {
      findings.ambiguity(
          acceptsUnorderedOffsets,
          "An event has a lower offset than its predecessor, so projections get it first."
              + " --accept-unordered-offsets copies it as it is.",
          row.name());
    }
  }

  public void checkManifest(Outline row, String manifest) {
    if (manifest.startsWith(AkkaClasses.PACKAGE)) {
      var outcome =
          AkkaClasses.nameInPekko(manifest).isPresent() ? "" : " (not known, so it stays)";
      findings.ambiguity(
          renamesAkkaClasses,
          "A manifest names a class of Akka, which Pekko can't load. --rename-akka-classes stores"
              + " Pekko's name instead. Unconfirmed deliveries keep their akka:// addresses, and"
              + " never arrive: see docs/journal/from-akka.md.",
          row.name() + ": " + manifest + outcome);
    }
  }

  /** The row to store. A running application may have replaced the one that was checked. */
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
