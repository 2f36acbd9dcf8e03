/**
 * HTTP routes for the status and the administration of a node and its groups. Errors are problem
 * documents (RFC 9457).
 *
 * <p>Pekko HTTP is an optional dependency.
 */
@NullMarked
package io.pekkoraft.internal.node.http;

import org.jspecify.annotations.NullMarked;
