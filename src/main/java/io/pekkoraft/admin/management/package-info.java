/**
 * For an application that serves the console, the admin routes, the health checks and the metrics
 * of a node: by a setting, by one call of {@code RaftManagement}, or through Pekko Management.
 *
 * <p>Pekko HTTP and Pekko Management are optional dependencies.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin.management;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
