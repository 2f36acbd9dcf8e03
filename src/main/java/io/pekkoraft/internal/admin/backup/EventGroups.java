package io.pekkoraft.internal.admin.backup;

import io.pekkoraft.internal.eventstore.transfer.ViewService;
import io.pekkoraft.internal.eventstore.writer.EventWriter;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;

/**
 * The event groups as a backup needs them.
 *
 * @param groups by their numbers
 * @param writers the writers on this node, by the numbers of their groups
 */
public record EventGroups(
    Placement placement, List<RaftGroup> groups, List<EventWriter> writers, ViewService views) {}
