package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.cluster.node.ClockStatus;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import java.util.List;
import java.util.Optional;

/**
 * What only a node itself knows, and tells another node on request. Unlike a {@code NodeReport}, it
 * changes all the time, so it is not gossiped. Unknown fields are ignored, so that nodes of
 * different versions can read it.
 */
record NodeUsage(
    Optional<Disk> disk,
    TrafficWindow.Recent traffic,
    List<QueryUsage> queries,
    boolean openToAnyone,
    Optional<ClockStatus> clock,
    List<String> disputedGroups,
    Optional<String> lateScrub,
    Optional<String> whyClosed) {
  byte[] encode() {
    return AdminJson.write(this);
  }

  static NodeUsage decode(byte[] bytes) {
    return AdminJson.read(bytes, NodeUsage.class);
  }
}
