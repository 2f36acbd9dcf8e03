/**
 * The state that the event store keeps for a projection, and the requests that read and change it.
 * {@code ProjectionState} holds the instances of a projection (one for each key of its {@code
 * ProjectionId}s) and their offsets. The offsets belong to a <em>build</em>. A new build starts
 * when the projection is created, and when it is rebuilt to process all events again.
 *
 * <p>{@code ProjectionRequests} defines all requests. {@code SourcePositions}, {@code
 * SliceHandover}, {@code RebuildRules} and {@code ProjectionHolds} are pure functions of the state.
 * Nothing in this package uses threads, clocks or I/O.
 */
package io.pekkoraft.internal.projection.state;
