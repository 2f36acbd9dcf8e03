package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A message to the {@link PlacementActor} of a node. The actor may not be running, for example
 * while the node starts, so no sender relies on a reply.
 */
sealed interface PlacementMessage
    extends PlacementActor.Message, JsonSerializable, DeadLetterSuppression {
  /**
   * Tells the receiver which store the sender has, and asks for a {@link HelloReply}.
   *
   * @param tableVersion the version of the table that the sender knows; 0 if it knows none
   */
  record Hello(NodeInfo sender, long tableVersion, ActorRef<PlacementActor.Message> replyTo)
      implements PlacementMessage {}

  /**
   * The reply to {@link Hello}.
   *
   * @param newerTable a table that the sender of the {@code Hello} may not know; empty if there is
   *     none
   */
  record HelloReply(NodeInfo sender, Optional<PlacementTable> newerTable)
      implements PlacementMessage {}

  /** Announces the sender's current table. */
  record TableChanged(PlacementTable table) implements PlacementMessage {}

  /** Asks a node for its {@link Report}. */
  record GetReport(ActorRef<Report> replyTo) implements PlacementMessage {}

  /**
   * The state of a node, as the node reports it to the placement driver.
   *
   * @param member the node's name as a cluster member
   * @param tableVersion the version of the node's table
   * @param tableId the id of that table; empty if the node has no table
   * @param ledGroups the groups that the node's peers lead
   */
  record Report(String member, long tableVersion, String tableId, SortedSet<String> ledGroups)
      implements JsonSerializable {
    /** Whether the node knows this version of the table. */
    boolean knows(PlacementTable table) {
      return tableVersion == table.version() && !isFromOtherCluster(table);
    }

    /**
     * Whether the node has data of another cluster. A table of version 0 does not count: no group
     * has stored it yet, so it can still be replaced.
     */
    boolean isFromOtherCluster(PlacementTable table) {
      return tableVersion > 0 && !tableId.equals(table.id());
    }
  }

  /** A reference to the placement actor of a node. The actor may not be running. */
  static ActorRef<PlacementActor.Message> actorOn(ActorSystem<?> system, Address node) {
    return ActorRefResolver.get(system).resolveActorRef(node + "/system/" + PlacementActor.NAME);
  }
}
