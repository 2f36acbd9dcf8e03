/**
 * The HTTP routes that report the status of a node and its Raft groups, and that let operators
 * administer them. Errors are returned as problem details documents (RFC 9457).
 *
 * <p>Pekko HTTP is an optional dependency of the library.
 */
@NullMarked
package io.pekkoraft.internal.node.http;

import org.jspecify.annotations.NullMarked;
