/**
 * The state that the event store keeps for a projection, and the requests that read and change it.
 * {@code ProjectionState} holds the instances, offsets and builds of a projection (a build is its
 * offsets and rows since its creation or a rebuild), and {@code ProjectionRequests} defines all
 * requests. {@code SourcePositions}, {@code SliceHandover}, {@code RebuildRules} and {@code
 * ProjectionHolds} are pure functions of that state. Nothing in this package uses threads, clocks
 * or I/O.
 */
package io.pekkoraft.internal.projection.state;
