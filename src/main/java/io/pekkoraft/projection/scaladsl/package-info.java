/**
 * Pekko Projection without a database, in Scala. Each type is documented by its twin in {@code
 * javadsl}.
 */
@NullMarked
package io.pekkoraft.projection.scaladsl;

import org.jspecify.annotations.NullMarked;
