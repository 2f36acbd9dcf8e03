package io.pekkoraft.internal.ops.status;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.pekkoraft.internal.cluster.node.ClockStatus;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.ops.plugin.PluginUsage;
import java.util.List;
import java.util.Optional;

/**
 * The part of the cluster status that only a node itself can measure, such as its disk usage,
 * traffic and running queries. {@link StatusCollector} requests this record from each node. The
 * record changes constantly, so it is not part of the {@code NodeReport} that the nodes gossip.
 *
 * <p>The record is sent as JSON. Unknown fields are ignored, so that nodes with different library
 * versions can read it.
 *
 * @param openToAnyone true if the node's Pekko Raft port accepts connections without mutual TLS and
 *     is not bound to a loopback address
 * @param disputedGroups the groups in which the node's scrub (the background verification of stored
 *     data) has found that the replicas differ and that no majority of them agrees
 * @param lateScrub advice for the operator, present if the scrub's passes over the data take too
 *     long, or are expected to take too long
 * @param whyClosed the reason why the node is closed for writes (for example so that a standby copy
 *     of the cluster can take over), or empty if it is open
 * @param settings empty on a node with version 0.4.0
 * @param viewsBlockingErasure the views for whose repair a requested erasure waits on this node
 * @param certificateWarning present if a TLS certificate of the node expires soon or has expired
 * @param returnedData describes erased data that a restore has brought back to this node
 */
record NodeUsage(
    Optional<Disk> disk,
    TrafficWindow.Recent traffic,
    List<PluginUsage.Query> queries,
    boolean openToAnyone,
    Optional<ClockStatus> clock,
    List<String> disputedGroups,
    Optional<String> lateScrub,
    Optional<String> whyClosed,
    Optional<SharedSettings> settings,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> viewsBlockingErasure,
    Optional<String> certificateWarning,
    Optional<String> returnedData) {
  byte[] encode() {
    return AdminJson.write(this);
  }

  static NodeUsage decode(byte[] bytes) {
    return AdminJson.read(bytes, NodeUsage.class);
  }
}
