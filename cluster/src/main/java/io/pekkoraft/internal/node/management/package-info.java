/**
 * Classes that Pekko loads by their names in {@code reference.conf}, and that no other code refers
 * to: the health checks and routes for Pekko Management, and the extension that starts an HTTP
 * server if {@code pekko-raft.http.port} is set.
 */
@NullMarked
package io.pekkoraft.internal.node.management;

import org.jspecify.annotations.NullMarked;
