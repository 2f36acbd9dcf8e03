/**
 * The placement table, and the pure rules that derive its next version and the leadership
 * transfers.
 *
 * <p>Depends only on the value types in {@code io.pekkoraft}.
 */
package io.pekkoraft.internal.cluster.placement.plan;
