package io.pekkoraft.internal.admin.backup;

import io.pekkoraft.internal.eventstore.transfer.ViewService;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;

/** The event groups as a backup needs them. */
public record EventGroups(Placement placement, EventWriters writers, ViewService views) {

  public List<RaftGroup> groups() {
    return placement.groups();
  }
}
