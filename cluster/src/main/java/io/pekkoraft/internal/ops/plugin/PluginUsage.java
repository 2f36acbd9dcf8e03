package io.pekkoraft.internal.ops.plugin;

import io.pekkoraft.internal.ops.adminapi.ReaderLag;
import java.util.List;
import java.util.Optional;

/**
 * The part of a node's status report that a {@link NodePlugin} supplies.
 *
 * @param disputedGroups the groups whose replicas differ, without a majority that agrees
 * @param lateScrub advice for the operator, present if the scrub's passes take too long
 * @param viewsBlockingErasure the views for whose repair a requested erasure waits on this node
 * @param returnedData describes erased data that a restore has brought back to this node
 */
public record PluginUsage(
    List<Query> queries,
    List<String> disputedGroups,
    Optional<String> lateScrub,
    List<String> viewsBlockingErasure,
    Optional<String> returnedData) {
  public static final PluginUsage NONE =
      new PluginUsage(List.of(), List.of(), Optional.empty(), List.of(), Optional.empty());

  /** A {@link ReaderLag} without the name of the node. Nodes exchange this record as JSON. */
  public record Query(String query, int readers, long lagMillis) {
    public ReaderLag on(String node) {
      return new ReaderLag(node, query, readers, lagMillis);
    }
  }
}
