package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.MessageBatcher;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Whether this node leads a group, and the {@link CommandStream}s that it therefore accepts. Passes
 * commands and changes of the leadership to the group's processor, in their order. Not thread-safe.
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

  LocalLeader(ActorRef<GroupProcessor.Message> processor) {
    this.processor = processor;
    this.deliveries =
        new MessageBatcher<>(batch -> processor.tell(new GroupProcessor.Deliver(batch)));
  }

  void deliver(CommandDelivery delivery) {
    deliveries.tell(delivery);
  }

  /** Sends a message that neither overtakes commands nor is overtaken by them. */
  private void tellProcessor(GroupProcessor.Message message) {
    processor.tell(message);
    deliveries.endBatch();
  }

  /**
   * Records a change of the leader, which closes all streams.
   *
   * @param roleChange the role and leader that this node's peer reports; empty if the peer has
   *     failed
   */
  void leaderChanged(Optional<RoleChanged> roleChange) {
    if (isLedHere()) {
      acceptedStreams.clear();
      tellProcessor(new GroupProcessor.LeadershipLost());
    }
    lastRoleChange = roleChange;
    if (isLedHere()) {
      tellProcessor(new GroupProcessor.LeadershipGained(roleChange.get().peer()));
    }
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

  /**
   * Returns whether a command from another node belongs to an open stream. If the command is the
   * first of its stream, the stream is opened.
   */
  boolean admit(CommandStream stream) {
    if (stream.isFirst()
        && acceptedStreams.add(stream.id())
        && acceptedStreams.size() > MAX_ACCEPTED_STREAMS) {
      // The next command of the oldest stream is refused, and its sender opens another stream.
      acceptedStreams.remove(acceptedStreams.iterator().next());
    }
    return acceptedStreams.contains(stream.id());
  }
}
