/**
 * Serves the console, the admin routes, the health checks and the metrics of a node: by a setting,
 * by one call, or through Pekko Management.
 *
 * <p>Pekko HTTP and Pekko Management are optional dependencies. May depend on {@code http} and
 * {@code console}.
 */
@NullMarked
package io.pekkoraft.admin.management;

import org.jspecify.annotations.NullMarked;
