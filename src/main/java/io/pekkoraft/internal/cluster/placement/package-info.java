/**
 * Runs the peers of the event groups: all in one actor system ({@code LocalPlacement}), or
 * distributed over the data directories of a cluster like TiKV's placement driver does ({@code
 * ClusterPlacement}). See docs/internals/placement.md.
 */
package io.pekkoraft.internal.cluster.placement;
