package io.pekkoraft.internal.backup;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.transfer.ViewService;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;

/** The event groups, and the machine groups beside them, as a backup needs them. */
public record EventGroups(
    Placement placement, EventWriters writers, ViewService views, MachineSnapshots machines) {

  /** The groups that serve, as far as this node knows. Read it once for each task. */
  public GroupLayout layout() {
    return placement.grouping().layout();
  }

  public List<RaftGroup> groups() {
    return placement.groups();
  }
}
