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
 * The rules that let this event store continue a history that was imported from another journal or
 * event store, so that queries and projections can resume from their old offsets. An offset is the
 * position of a write in the order of all writes.
 *
 * <p>An import causes two problems. First, the imported offsets lie in the {@linkplain OffsetGaps
 * offset gap} before this store's first write. An offset gap is a range of offsets that is not part
 * of the store's history, and from which no query may resume. Second, the store has no {@link
 * TimeMark}s with which to convert the imported offsets into times. Each slice therefore records
 * the last offset of its imported history, and the gaps within that history. Up to that offset, a
 * query may resume from any offset outside these gaps, and a query by time uses the timestamps of
 * the entries.
 */
final class HistoryImport {
  private HistoryImport() {}

  /**
   * Returns the end of a slice's imported history: the offsets up to the result were assigned by
   * another journal or event store. If the slice has no import record, the result is the highest
   * offset below {@link Offsets#IMPORT_LIMIT}, because the offsets below that limit are reserved
   * for events that were migrated from other journals.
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
      throw new SequenceConflict(id + " has data already, so its numbers can't be imported.");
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
