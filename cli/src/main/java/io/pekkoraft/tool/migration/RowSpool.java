package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Sha256;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import io.pekkoraft.tool.migration.RowRules.Outline;
import io.pekkoraft.tool.migration.SourceIndex.Range;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

/**
 * Lets a {@link JournalImport}, which copies another journal into the event store, read a {@link
 * RowSource} by persistence id, although such a source can only list all its rows, in any order.
 *
 * <p>{@link #scan} writes each row to a table on disk that is sorted by persistence id, part
 * (events, snapshots or durable state) and sequence number. A single pass over this table then sees
 * each row next to its neighbors, checks the {@link RowRules}, and computes the {@link
 * Fingerprint}s. A fingerprint summarizes the rows of one persistence id, so that a repeated import
 * can tell whether they have changed since its previous run.
 *
 * <p>The import then copies the rows with {@link #read}, which uses the same table, so it stores
 * exactly the rows that were checked. The cost is disk space for a second copy of the data.
 */
final class RowSpool implements SourceIndex {
  private final RowSource source;
  private final ScanContext scan;
  private final RowRules rules;
  private final DiskTables.Table rows;
  private final DiskTables.Table offsets;
  private final AtomicLong sumOfHashes = new AtomicLong();

  RowSpool(RowSource source, ScanContext scan) {
    this.source = source;
    this.scan = scan;
    this.rules = scan.rules();
    this.rows = scan.table("spool-rows");
    this.offsets = scan.table("spool-offsets");
  }

  private record Stored(byte[] key, SourceRow row, Rows fingerprint) {
    static Stored decode(DiskTables.Entry entry) {
      var in = new RecordInput(entry.value());
      var row = new SourceRow(in.text(), EntityItem.read(in), in.number());
      return new Stored(entry.key(), row, Rows.of(row.item(), in.number()));
    }

    boolean isInPartOf(Stored other) {
      return row.id().equals(other.row.id()) && row.item().part() == other.row.item().part();
    }
  }

  @Override
  public void scan(BiConsumer<String, Fingerprint> fingerprints) {
    // This counter is the last component of each row's key in the table. Two rows with the same id
    // and sequence number are therefore both kept, and check() can report the duplicate.
    var serial = new AtomicLong();
    source.read(scan, row -> add(row, serial.incrementAndGet()));

    var sorted = rows.entries().map(Stored::decode).iterator();
    var sum = Rows.NONE;
    var previousOffset = 0L;
    for (var next = sorted.hasNext() ? sorted.next() : null; next != null; ) {
      var stored = next;
      next = sorted.hasNext() ? sorted.next() : null;
      var successor = Optional.ofNullable(next).filter(stored::isInPartOf).map(Stored::row);
      var row = stored.row;
      if (successor.isPresent() && isSkipped(row.item())) {
        rules.reportSkipped(Outline.of(row));
        rows.delete(stored.key);
        continue;
      }
      if (!(row.item() instanceof EntityItem.Head)) {
        check(row, previousOffset, successor);
      }
      sum = sum.plus(stored.fingerprint);
      previousOffset = row.item() instanceof EntityItem.Event ? row.offset() : previousOffset;
      if (successor.isEmpty()) {
        if (row.item() instanceof EntityItem.Deletion && sum.count() > 0) {
          rules.reportDeletedEnd(Outline.of(row));
        }
        fingerprints.accept(row.id(), Fingerprint.NONE.plus(row.item().part(), sum));
        sum = Rows.NONE;
        previousOffset = 0;
      }
    }
  }

  private void add(SourceRow row, long serial) {
    var record = encode(row);
    var hash = hashOf(record);
    sumOfHashes.addAndGet(hash);
    rows.put(
        DiskTables.key(row.id(), row.item().part().ordinal(), row.item().number(), serial),
        record.number(hash).toArray());
  }

  private boolean isSkipped(EntityItem outdated) {
    return rules.skipsOutdatedSnapshots()
        && outdated instanceof EntityItem.Snapshot
        && outdated.bytes() > RowRules.maxBytes(Part.SNAPSHOTS);
  }

  /**
   * Validates one row, and reports any problem to the {@link SourceFindings}. The scan calls this
   * method in sorted order for each row that will be copied, except for {@link EntityItem.Head}
   * rows. Such a row has no payload, and records, among other things, how far an entity's events
   * have been deleted.
   *
   * @param successor the next row of the same persistence id and part, if there is one
   */
  private void check(SourceRow row, long previousOffset, Optional<SourceRow> successor) {
    var outline = Outline.of(row);
    var part = outline.part();
    var isNative = source.hasNativeOffsets();
    rules.check(outline, previousOffset, isNative ? Long.MAX_VALUE : Offsets.IMPORT_LIMIT);
    row.item().tags().forEach(tag -> scan.checkTag(row.id(), tag));
    AkkaClasses.payloadOf(row.item()).ifPresent(it -> rules.checkManifest(outline, it.manifest()));
    if (successor.isPresent()
        && (part == Part.STATE || successor.get().item().number() == outline.number())) {
      scan.findings()
          .obstacle(
              "A persistence id has two events or two snapshots with the same sequence number, or"
                  + " two durable states. Remove one of the two.",
              outline.name());
    }
    if (part != Part.SNAPSHOTS) {
      var namespace = isNative ? Namespace.of(row.id()) : Namespace.DEFAULT;
      var key = DiskTables.key(namespace.name(), part.ordinal(), row.offset());
      if (offsets.contains(key)) {
        rules.reportSharedOffset(outline);
      }
      offsets.put(key, new byte[0]);
    }
  }

  @Override
  public void read(Part part, List<Range> ranges, BiConsumer<SourceRow, Rows> consumer) {
    for (var range : ranges) {
      rows.entries(
              DiskTables.key(range.id(), part.ordinal(), range.after() + 1),
              DiskTables.key(range.id(), part.ordinal() + 1))
          .map(Stored::decode)
          .forEach(stored -> consumer.accept(stored.row, stored.fingerprint));
    }
  }

  @Override
  public boolean isAtRest() {
    return !source.mayChange()
        || !source.isBeingWritten() && hasSameRows() && !source.isBeingWritten();
  }

  private boolean hasSameRows() {
    var sum = new AtomicLong();
    var again = scan.repeated();
    source.read(again, row -> sum.addAndGet(hashOf(encode(row))));
    again.findings().requireNoObstacles();
    return sum.get() == sumOfHashes.get();
  }

  private static RecordOutput encode(SourceRow row) {
    return row.item().write(new RecordOutput().text(row.id())).number(row.offset());
  }

  private static long hashOf(RecordOutput record) {
    return ByteBuffer.wrap(Sha256.newDigest().digest(record.toArray())).getLong();
  }
}
