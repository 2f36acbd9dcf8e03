/**
 * The placement table, which records the nodes on which each Raft group has its replicas, and the
 * pure rules that compute the table's next version and plan leadership transfers. The placement
 * driver, an actor in the {@code driver} package, applies these rules and carries out the resulting
 * moves of replicas between nodes.
 *
 * <p>Start with {@code PlacementTable} and {@code PlacementRules}. Within the library, this package
 * depends only on value types from {@code io.pekkoraft} and {@code io.pekkoraft.admin}, and on
 * {@code internal.core.common.util}.
 */
package io.pekkoraft.internal.cluster.placement.plan;
