package io.pekkoraft.internal.placement;

import io.pekkoraft.admin.LogPosition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** What a loss-of-quorum recovery would do. */
public interface RecoveryPlan {
  /** Changes when the lost data directories, the groups or the chosen replicas change. */
  String id();

  /** The nodes whose data directories are given up. */
  List<String> lostNodes();

  /** The groups that can never elect a leader again; all others stay as they are. */
  List<Group> groups();

  /** A group that continues from one replica. Writes that this replica lacks are lost. */
  interface Group {
    /** The name of the group. */
    String name();

    /** The node of the replica from which it continues. */
    String node();

    /**
     * The end of that replica's log; empty if no replica is left, so that the group starts empty.
     */
    Optional<LogPosition> last();

    /**
     * The timestamp of the last event or durable state in its log; empty if none is near the end of
     * the log.
     */
    Optional<Instant> lastWrite();

    /** Whether the replica itself has lost data. */
    boolean damaged();
  }
}
