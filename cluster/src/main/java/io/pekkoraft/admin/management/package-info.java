/**
 * Serves the web console, the admin routes, the health checks and the metrics of a node over HTTP.
 * An application can enable them with the setting {@code pekko-raft.http.port}, with one call to
 * {@code RaftManagement}, or through Pekko Management.
 *
 * <p>Pekko HTTP and Pekko Management are optional dependencies.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin.management;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
