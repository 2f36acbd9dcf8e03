/**
 * The Java API for using Pekko Projection without an external database. {@link
 * io.pekkoraft.projection.javadsl.RaftProjection} creates projections that keep their offsets and
 * views (read models) in the event store, and {@link io.pekkoraft.projection.javadsl.ViewReader}
 * reads a view.
 */
@NullMarked
package io.pekkoraft.projection.javadsl;

import org.jspecify.annotations.NullMarked;
