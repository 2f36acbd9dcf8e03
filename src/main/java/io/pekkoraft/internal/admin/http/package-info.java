/**
 * HTTP routes for the status and the administration of a group, and directives for the routes of an
 * application. Errors are problem documents (RFC 9457).
 *
 * <p>Pekko HTTP is an optional dependency.
 *
 * <p>May depend on {@code javadsl}, {@code sharding}, {@code health}, {@code metrics}, {@code tls}
 * and {@code internal.common.util}.
 */
@NullMarked
package io.pekkoraft.internal.admin.http;

import org.jspecify.annotations.NullMarked;
