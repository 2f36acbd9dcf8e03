/**
 * The Scala API for using Pekko Projection without an external database. Projections keep their
 * offsets and views (read models) in the event store. For the full documentation of each type, see
 * the type with the same name in {@code io.pekkoraft.projection.javadsl}.
 */
@NullMarked
package io.pekkoraft.projection.scaladsl;

import org.jspecify.annotations.NullMarked;
