/**
 * Contains the code that depends on classes that Pekko declares internal. Those classes may change
 * in any release of Pekko, so review this package whenever the Pekko version changes. The uses of
 * Pekko Projection's internal classes are not here, but in {@code
 * io.pekkoraft.internal.projection.runtime}. The test kit and the demo also use internal classes of
 * Pekko directly.
 */
package io.pekkoraft.internal.core.common.pekko;
