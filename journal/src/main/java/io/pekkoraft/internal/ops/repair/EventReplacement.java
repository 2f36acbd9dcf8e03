package io.pekkoraft.internal.ops.repair;

import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Replaces the payload of one stored event at an operator's request, for example to correct an
 * event that cannot be deserialized. The replacement is first checked for risks (harmful effects,
 * see {@link RepairImpact}), and is rejected if it has any, unless the operator forces it. By
 * default, the snapshots that include the old event are deleted, so that the entity recovers from
 * the new payload.
 *
 * @param id the persistence id, without its namespace (the prefix that separates the entities of
 *     different tenants)
 * @param offset the offset of the event, which is its position in the order of all writes to the
 *     event store. The offset guards against choosing the wrong namespace, because another
 *     namespace may have an event with the same id, sequence number and payload
 * @param expectedSha256 the SHA-256 digest that the old payload must have
 * @param edit computes the new payload from the stored payload
 */
public record EventReplacement(
    String id,
    long sequenceNr,
    long offset,
    String expectedSha256,
    UnaryOperator<Payload> edit,
    Set<RepairOption> options) {
  static final String RUNNING_ACTOR =
      "A running actor keeps its state until its next write, which fails.";

  /**
   * Checks the replacement, and performs it unless it is rejected as too risky or {@code isPreview}
   * is true. This method blocks.
   *
   * @return a report of the change, with its risks and notes. The report contains no change if the
   *     event already has the new payload
   * @throws IllegalStateException if the event does not exist at the given offset, or has neither
   *     the expected old payload nor the new payload
   */
  public RepairReport run(ActorSystem<?> system, EntityChanges store, boolean isPreview) {
    var entity = store.await(store.inspect(id));
    var page = store.await(store.ask(new Replay(entity.id(), sequenceNr, sequenceNr, 1)));
    List<EventRecord> stored = page.offsets().contains(offset) ? page.events() : List.of();
    var edited = stored.stream().findFirst().map(it -> edit.apply(it.payload()));
    if (edited.isPresent() && edited.get().equals(stored.get(0).payload())) {
      return new RepairReport(List.of(), List.of());
    } else if (stored.stream().noneMatch(it -> it.payload().sha256().equals(expectedSha256))) {
      throw new IllegalStateException(
          id
              + " has no event "
              + sequenceNr
              + " with the given offset and old payload. Check the namespace, and read the event"
              + " again.");
    }

    var payload = edited.orElseThrow();
    var consequences = new RepairImpact(system, store);
    if (isPreview) {
      var codec = new PayloadCodec(system);
      consequences.note("Old: " + show(stored.get(0).payload(), codec));
      consequences.note("New: " + show(payload, codec));
      var value = codec.rewritten(payload);
      if (value.isPresent() && value.equals(codec.rewritten(stored.get(0).payload()))) {
        consequences.note(
            "The old and the new payload deserialize to the same value. The event's class may"
                + " ignore the edited field.");
      }
    }
    consequences.note(RUNNING_ACTOR);
    consequences.noteProjections(
        entity, new SequenceRange(sequenceNr, sequenceNr), /* withState= */ false);
    var risks = new ArrayList<>(consequences.ofReplacing(entity, sequenceNr, offset));
    consequences
        .whyUnreadable(payload)
        .ifPresent(reason -> risks.add("The new payload can't be deserialized: " + reason));
    var action = "replace the payload of event " + sequenceNr;
    var drops = !options.contains(RepairOption.KEEP_SNAPSHOTS);
    if (drops && consequences.hasOtherSnapshotStore) {
      risks.add(
          "Snapshots in the application's default snapshot store, which is not part of Pekko Raft,"
              + " may include the event. Delete them there, and then repeat the replacement with"
              + " the option to keep snapshots (--keep-snapshots).");
    }
    var snapshots = entity.snapshotsIn(sequenceNr, Long.MAX_VALUE);
    if (!snapshots.isEmpty() && drops) {
      action += ", delete " + CleanupRun.describe(snapshots);
      consequences
          .ofDeletingSnapshots(entity, sequenceNr, Long.MAX_VALUE)
          .forEach(risk -> risks.add(risk + " Consider keeping the snapshots."));
    } else if (!snapshots.isEmpty()) {
      consequences.note(
          "The old event stays part of "
              + CleanupRun.describe(snapshots)
              + ", so the replacement has no effect on the state that the entity recovers.");
    }

    var change = RepairImpact.change(entity, action, risks, options);
    if (!isPreview && change.status() == Status.PLANNED) {
      store.await(
          store.write(
              action,
              new ReplaceEvent(
                  entity.id(),
                  sequenceNr,
                  expectedSha256,
                  payload,
                  drops,
                  entity.firstEvent(),
                  entity.newestSnapshot(sequenceNr - 1),
                  entity.repairedAt())));
      change = RepairImpact.ended(change, Status.DONE);
    }
    return consequences.report(List.of(change));
  }

  private static String show(Payload value, PayloadCodec codec) {
    try {
      return ApplicationCode.call(() ->
          codec
              .json(value)
              .map(Object::toString)
              .orElseGet(() -> PrintableText.of(codec.decode(value))));
    } catch (ApplicationFailure unreadable) {
      return value.bytes().toString();
    }
  }
}
