package io.pekkoraft.internal.common.pekko;

import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.NoOpEventAdapter;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.typed.internal.NoOpSnapshotAdapter;
import org.apache.pekko.persistence.typed.internal.SnapshotCountRetentionCriteriaImpl;
import org.apache.pekko.persistence.typed.javadsl.Recovery;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/** The defaults of an {@code EventSourcedBehavior}, and the contents of its options. */
public final class PersistenceTyped {
  private PersistenceTyped() {}

  /** Receives the arguments of {@code RetentionCriteria.snapshotEvery}; zeros if it is disabled. */
  public interface RetentionReader<T> {
    T read(int every, int kept, boolean deletesEvents);
  }

  public static <T> T read(RetentionCriteria criteria, RetentionReader<T> reader) {
    return criteria instanceof SnapshotCountRetentionCriteriaImpl count
        ? reader.read(
            count.snapshotEveryNEvents(), count.keepNSnapshots(), count.deleteEventsOnSnapshot())
        : reader.read(0, 0, false);
  }

  public static org.apache.pekko.persistence.SnapshotSelectionCriteria snapshotsOf(
      Recovery recovery) {
    return recovery.toClassic().fromSnapshot();
  }

  public static Recovery defaultRecovery() {
    return Recovery.withSnapshotSelectionCriteria(SnapshotSelectionCriteria.latest());
  }

  public static <Event> EventAdapter<Event, ?> noEventAdapter() {
    return NoOpEventAdapter.instance();
  }

  public static <State> SnapshotAdapter<State> noSnapshotAdapter() {
    return NoOpSnapshotAdapter.instance();
  }
}
