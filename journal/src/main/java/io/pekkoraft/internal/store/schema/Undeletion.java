package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TimeRanges.Range;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.Done;

/**
 * The rules for restoring a deleted entity from data that was read from the backup archive.
 *
 * <p>The deletion of an entity consumes one sequence number, called the <em>tombstone</em>. The old
 * events and the snapshot are written again with their sequence numbers shifted above the
 * tombstone, and a durable state gets the next revision. For example, if the tombstone has sequence
 * number 6, the old events 1 to 5 become events 7 to 11.
 *
 * <p>The restored events keep their old timestamps, but receive new offsets (positions in the order
 * of all writes to the event store). A search for the events of a past period normally reads only
 * the offsets that were assigned in that period, and would miss these events. The range of their
 * offsets is therefore stored under a separate key, and {@link TimeSearch} reports it so that the
 * search can read that range too.
 */
final class Undeletion {
  private Undeletion() {}

  static List<Range> offsets(ReadHandle handle) {
    var ranges = new ArrayList<Range>();
    handle.scan(
        Keys.UNDELETION_MARKS,
        Keys.endOf(Keys.UNDELETION_MARKS),
        (key, floor) -> ranges.add(new Range(new RecordInput(floor).number(), Keys.numberOf(key))));
    return ranges;
  }

  static RequestDecision<Done> decide(Undelete request, EntityHead head, ReadHandle handle) {
    var id = request.persistenceId();
    if (head.exists()) {
      throw new SequenceConflict(id + " exists. To replace it, delete it first.");
    }
    head.requireHighest(id, request.expectedSequenceNr());
    // Shift all sequence numbers above the tombstone. No number is used twice, so an actor that
    // still has the state from before the deletion fails at its next write.
    var shift = head.highest();
    var history = request.history();
    var begun = head.continuedAt(shift + history.deletedTo(), shift + history.erasedAt());
    var state =
        request
            .state()
            .map(it ->
                new StateRecord(
                    head.revision() + 1,
                    it.timestamp(),
                    DurableStateRules.ADMIN_WRITE_ID,
                    it.payload(),
                    it.tag()));
    var withState = state.map(it -> begun.withRevision(it.revision())).orElse(begun);
    var snapshot =
        request
            .snapshot()
            .map(it ->
                new SnapshotRecord(
                    shift + it.sequenceNr(), it.timestamp(), it.payload(), it.metadata()));
    var events =
        history.events().stream().map(it -> it.withSequenceNr(shift + it.sequenceNr())).toList();
    // The durable state, the snapshot and the events are saved in turn. Each save may also
    // overwrite the id's head record (its sequence numbers and revision), so it must start from the
    // head record that the previous save produces.
    var parts = new ArrayList<RequestDecision<Done>>();
    state.ifPresent(it -> parts.add(DurableStateRules.save(new SaveState(id, it), begun, handle)));
    snapshot.ifPresent(
        it -> parts.add(SnapshotRules.save(new SaveSnapshot(id, it), withState, handle)));
    if (!events.isEmpty()) {
      parts.add(
          EventRules.appendLarge(
              new Append(id, Append.ANY, events),
              snapshot.isPresent() ? withState.withSnapshot() : withState));
    }
    return change -> {
      change.putHead(new Keys(id), begun);
      var floor = change.lastOffset();
      parts.forEach(part -> part.applyTo(change));
      change.put(
          new Keys(id).undeletionMark(change.lastOffset()),
          new RecordOutput().number(floor).toArray());
      // An actor that has recovered since the deletion has an empty state.
      RepairFence.raise(new Keys(id), change, change.anyOffset());
      return Done.done();
    };
  }
}
