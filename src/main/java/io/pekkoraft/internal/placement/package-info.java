/**
 * Runs the peers of the entity groups: all in one actor system ({@code LocalPlacement}), or
 * distributed over the data directories of a cluster like TiKV's placement driver does ({@code
 * ClusterPlacement}). See docs/internals/placement.md.
 *
 * <p>May depend on its subpackages, {@code internal.group}, {@code internal.transport} and the
 * public API. It knows no entities.
 */
package io.pekkoraft.internal.placement;
