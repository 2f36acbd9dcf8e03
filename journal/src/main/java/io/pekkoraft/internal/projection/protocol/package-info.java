/**
 * Defines how projection requests are sent between nodes. {@code ProjectionRequestFormat} adds
 * these requests to the wire format of the event store. {@code RowFormat} encodes the rows of views
 * (the tables that projections fill) in a binary format. {@code ProjectionCalls} asks all Raft
 * groups of the store for their projections.
 */
package io.pekkoraft.internal.projection.protocol;
