/**
 * Connects peers with an actor system: creates and restarts them, registers their addresses, sends
 * requests to the leader, and collects their status.
 *
 * <p>Clients find the leader as in thesis §6.2; the other classes have no counterpart in the paper.
 */
package io.pekkoraft.internal.core.group;
