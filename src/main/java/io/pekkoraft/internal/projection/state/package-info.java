/**
 * The state that the store keeps for a projection, and the requests that read and change it. {@code
 * ProjectionState} has the instances, offsets and generations, and {@code ProjectionRequests} has
 * all requests. {@code SourcePositions}, {@code SliceHandover}, {@code RebuildRules} and {@code
 * ProjectionHolds} are pure functions of that state. Nothing here uses threads, clocks or I/O.
 */
package io.pekkoraft.internal.projection.state;
