package io.pekkoraft.internal.entity;

import io.pekkoraft.internal.common.pekko.PersistenceTyped;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import java.util.List;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/**
 * The rules of Pekko's {@link RetentionCriteria}.
 *
 * @param every the number of events between snapshots; 0 for no snapshots
 * @param kept the number of such intervals before a new snapshot in which nothing is deleted
 */
record Retention(int every, int kept, boolean deletesEvents) {
  static final Retention DISABLED = new Retention(0, 0, false);

  static Retention of(RetentionCriteria criteria) {
    return PersistenceTyped.read(criteria, Retention::new);
  }

  boolean isSnapshotDue(long sequenceNr) {
    return every > 0 && sequenceNr % every == 0;
  }

  /** The deletions, in their order, after the snapshot with this sequence number was saved. */
  List<EventRequest<Done>> deletionsAfter(String persistenceId, long sequenceNr) {
    var upTo = sequenceNr - (long) kept * every;
    if (every == 0 || upTo <= 0) {
      return List.of();
    }
    return deletesEvents
        // The snapshot at upTo stays, because the remaining events begin after it.
        ? List.of(
            new DeleteEvents(persistenceId, upTo),
            new DeleteSnapshots(persistenceId, SnapshotCriteria.upTo(upTo - 1)))
        : List.of(new DeleteSnapshots(persistenceId, SnapshotCriteria.upTo(upTo)));
  }
}
