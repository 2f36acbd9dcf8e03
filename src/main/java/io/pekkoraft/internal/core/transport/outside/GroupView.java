package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * What one node knows about a group. The node sends it to each outside client periodically.
 *
 * @param groupId the id of the group, or {@link GroupId#NONE} unless a peer on this node has joined
 * @param maxRequestBytes the maximum size of a serialized command or query
 * @param here the peers that run on this node
 * @param peers the addresses of the peers that this node knows
 */
public record GroupView(
    GroupId groupId,
    int maxRequestBytes,
    SortedSet<PeerId> here,
    SortedMap<PeerId, Endpoint> peers) {
  /** The view of a group that the node does not know, or that clients may not use. */
  public static final GroupView UNKNOWN =
      new GroupView(GroupId.NONE, 0, PeerId.setOf(), Collections.emptySortedMap());
}
