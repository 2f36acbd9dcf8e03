package io.pekkoraft.internal.core.transport.liveness;

import org.apache.pekko.actor.Address;

/** A change in the reachability of another node. */
public sealed interface NodeEvent {
  Address node();

  /**
   * The node has started to answer pings.
   *
   * @param uid changes with each start of the node
   */
  record Reachable(Address node, long uid) implements NodeEvent {}

  /**
   * The node has announced that it is shutting down. It still answers the requests that it has
   * received, but should not be sent new ones.
   */
  record Leaving(Address node) implements NodeEvent {}

  /**
   * The node no longer answers pings, or its process has ended. If the node was restarted, {@link
   * Reachable} follows with the new uid.
   */
  record Unreachable(Address node) implements NodeEvent {}
}
