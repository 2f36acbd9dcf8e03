package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.Done;

/**
 * The rules that let this event store continue an imported history, so that queries and projections
 * can resume from their old offsets. An offset is the position of a write in the order of all
 * writes. An <em>offset gap</em> is a range of offsets from which no query may resume, because any
 * writes in it have been discarded, for example by a restore from a backup (see {@link
 * OffsetGaps}).
 *
 * <p>Imported offsets need special rules for two reasons. First, they precede this store's first
 * write, so they would otherwise count as an offset gap. Second, a query that starts at a given
 * time normally converts that time into an offset, using the {@link TimeMark}s that this store
 * records as it writes. The imported offsets have no such marks.
 *
 * <p>An import from another event store therefore writes an <em>import record</em> for each slice,
 * which holds the last imported offset. The import also copies the other store's offset gaps, and
 * the single offsets from which that store had refused to resume a query. Up to the last imported
 * offset, a query may resume from any other offset, and a query by time uses the timestamp of each
 * event or durable state.
 */
final class HistoryImport {
  private HistoryImport() {}

  /**
   * Returns the end of a slice's imported history: the offsets up to the result were not assigned
   * by this store.
   *
   * <p>If the slice has no import record, the result is the highest offset below {@link
   * Offsets#IMPORT_LIMIT}. The offsets below that limit are reserved for writes that were migrated
   * from a different journal plugin, so they always count as imported.
   */
  static long lastOffset(ReadHandle handle, int slice) {
    return handle
        .get(Keys.lastImportedOffset(slice))
        .map(value -> new RecordInput(value).number())
        .orElse(Offsets.IMPORT_LIMIT - 1);
  }

  /**
   * Returns, in ascending order, at most {@code limit} gaps of a slice's imported history that end
   * at or above the offset {@code from}.
   */
  static List<OffsetRange> gaps(ReadHandle handle, int slice, long from, int limit) {
    var gaps = new ArrayList<OffsetRange>();
    var record = handle.get(Keys.lastImportedOffset(slice)).map(RecordInput::new);
    if (record.isPresent()) {
      var last = record.get().number();
      var gapSet = (int) record.get().number();
      handle.scan(
          Keys.importedGap(slice, gapSet, from),
          Keys.importedGap(slice, gapSet, last + 1),
          (key, value) -> {
            gaps.add(new OffsetRange(new RecordInput(value).number(), Keys.numberOf(key)));
            return gaps.size() < limit;
          });
    }
    return gaps;
  }

  static RequestDecision<Done> decide(ImportSlice request) {
    return change -> {
      var last = Math.max(request.lastOffset(), Offsets.IMPORT_LIMIT - 1);
      change.put(
          Keys.lastImportedOffset(request.slice()),
          new RecordOutput().number(last).number(request.gapSet()).toArray());
      for (var gap : request.gaps()) {
        change.put(
            Keys.importedGap(request.slice(), request.gapSet(), gap.to()),
            new RecordOutput().number(gap.after()).toArray());
      }
      var marks = Mutations.builder();
      request.deletionMarks().forEach(mark -> DeletionMarks.put(mark, marks));
      change.addAll(marks.build());
      request.refusedOffsets().forEach(offset -> change.addAll(OffsetGaps.refusal(offset)));
      return Done.done();
    };
  }

  static RequestDecision<Done> decide(ImportHead request, EntityHead before) {
    var id = request.persistenceId();
    var to = request.deletedTo();
    var head =
        new EntityHead(
            to, to, to, request.erasedAt(), request.firstOffset(), 0, request.exists(), false);
    if (!before.equals(EntityHead.NONE) && !before.equals(head)) {
      throw new SequenceConflict(
          id + " already has data in the event store, so its sequence numbers can't be imported.");
    }
    return change -> {
      change.putHead(new Keys(id), head);
      if (head.firstOffset() != 0) {
        change.put(
            Keys.indexEntry(FeedIndex.IDS, FeedIndex.name(id, ""), head.firstOffset()),
            FeedIndex.entry(id, to));
      }
      return Done.done();
    };
  }
}
