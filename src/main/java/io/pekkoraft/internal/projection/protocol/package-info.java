/**
 * The requests of projections on their way between nodes. {@code ProjectionRequestFormat} adds them
 * to the wire format of the store, and {@code RowFormat} encodes rows without Jackson, because
 * commits and queries are frequent. {@code ProjectionCalls} asks all groups for their projections.
 */
package io.pekkoraft.internal.projection.protocol;
