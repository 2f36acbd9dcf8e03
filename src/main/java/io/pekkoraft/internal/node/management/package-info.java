/**
 * The classes that only {@code reference.conf} names: the health checks and routes for Pekko
 * Management, and the extension that starts the server of {@code pekko-raft.http.port}.
 */
@NullMarked
package io.pekkoraft.internal.node.management;

import org.jspecify.annotations.NullMarked;
