package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.MessageBatcher;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Whether this node leads a group, and what follows from that: the {@link RequestStream}s that it
 * accepts, and the entities whose new commands must wait for those from before an election. Not
 * thread-safe.
 */
final class LocalLeader {
  private static final int MAX_ACCEPTED_STREAMS = 1000;

  /** The actor that handles the group's commands while this node leads the group. */
  private final ActorRef<GroupProcessor.Message> processor;

  private final MessageBatcher<CommandDelivery> deliveries;

  /** The last change of role or leader that this node's peer has reported. */
  private Optional<RoleChanged> lastRoleChange = Optional.empty();

  /** The latest streams that other nodes have opened since this node began to lead the group. */
  private final Set<Long> acceptedStreams = new LinkedHashSet<>();

  /**
   * The number of {@code LeadershipLost} messages that the processor has not answered with {@code
   * CommandsReturned} yet.
   */
  private int unfinishedLeaderChanges;

  /** The entities whose commands from before the leader change are not all answered. */
  private final Set<String> busyEntities = new HashSet<>();

  LocalLeader(ActorRef<GroupProcessor.Message> processor) {
    this.processor = processor;
    this.deliveries =
        new MessageBatcher<>(batch -> processor.tell(new GroupProcessor.Deliver(batch)));
  }

  // Messages to the processor.

  void deliver(CommandDelivery delivery) {
    deliveries.tell(delivery);
  }

  /** Sends a message that neither overtakes commands nor is overtaken by them. */
  void tellProcessor(GroupProcessor.Message message) {
    processor.tell(message);
    deliveries.endBatch();
  }

  // The leader.

  /**
   * Records a change of the leader.
   *
   * @param roleChange the role and leader that this node's peer reports; empty if the peer has
   *     failed
   */
  void leaderChanged(Optional<RoleChanged> roleChange) {
    lastRoleChange = roleChange;
  }

  boolean isLedHere() {
    return lastRoleChange.filter(last -> last.role() == RaftStatus.Role.LEADER).isPresent();
  }

  /**
   * Whether an event of a peer on this node is irrelevant, because another peer on this node leads.
   * Only tests run several peers of a group on one node.
   *
   * @param roleChange empty if the peer has failed
   */
  boolean ignores(PeerId peer, Optional<RoleChanged> roleChange) {
    if (!isLedHere() || lastRoleChange.get().peer().equals(peer)) {
      return false;
    }
    return roleChange
        .filter(next -> next.role() == RaftStatus.Role.LEADER)
        .filter(next -> next.term().compareTo(lastRoleChange.get().term()) > 0)
        .isEmpty();
  }

  Optional<PeerId> reportedLeader() {
    return lastRoleChange.flatMap(RoleChanged::leader);
  }

  // Commands from other nodes.

  /**
   * Returns whether a command from another node belongs to an open stream. If the command is the
   * first of its stream, the stream is opened.
   */
  boolean admit(RequestStream stream) {
    if (stream.isFirst()
        && acceptedStreams.add(stream.id())
        && acceptedStreams.size() > MAX_ACCEPTED_STREAMS) {
      // The next command of the oldest stream is refused, and its sender opens another stream.
      acceptedStreams.remove(acceptedStreams.iterator().next());
    }
    return acceptedStreams.contains(stream.id());
  }

  // Commands that were left in the processor when this node lost the leadership.

  void leadershipLost() {
    acceptedStreams.clear();
    unfinishedLeaderChanges++;
  }

  /**
   * Records that the processor has returned its waiting commands to the regions that sent them.
   *
   * @param busy the entities whose commands are not all answered
   */
  void commandsReturned(Set<String> busy) {
    unfinishedLeaderChanges = Math.max(0, unfinishedLeaderChanges - 1);
    busyEntities.clear();
    busyEntities.addAll(busy);
  }

  /**
   * Whether this node has lost the leadership, and the processor has not returned its waiting
   * commands yet.
   */
  boolean isChangingLeader() {
    return unfinishedLeaderChanges > 0;
  }

  /** Whether the entity still has unanswered commands from before the leader change. */
  boolean isBusy(String persistenceId) {
    return busyEntities.contains(persistenceId);
  }

  void released(String persistenceId) {
    busyEntities.remove(persistenceId);
  }
}
