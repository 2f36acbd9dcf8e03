/**
 * The transport over the library's own TCP connections, and the event loops that run the
 * connections and the peers.
 */
package io.pekkoraft.internal.core.transport.tcp;
