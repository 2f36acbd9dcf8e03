/**
 * Pekko Projection without a database, in Java: {@link
 * io.pekkoraft.projection.javadsl.RaftProjection} keeps offsets and views in the event store, and
 * {@link io.pekkoraft.projection.javadsl.ViewReader} reads a view.
 */
@NullMarked
package io.pekkoraft.projection.javadsl;

import org.jspecify.annotations.NullMarked;
