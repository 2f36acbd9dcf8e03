package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.MessageBatcher;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Whether this node leads a group that serves, and the {@link CommandStream}s that it therefore
 * accepts. Passes commands and changes of the leadership to the group's processor, in their order.
 * Not thread-safe.
 */
final class LocalLeader {
  private static final int MAX_ACCEPTED_STREAMS = 1000;

  /** Handles the group's commands while this node leads it. Null unless the group serves. */
  private @Nullable ActorRef<GroupProcessor.Message> processor;

  private final MessageBatcher<CommandDelivery> deliveries =
      new MessageBatcher<>(batch -> processor.tell(new GroupProcessor.Deliver(batch)));

  /** The last change of role or leader that this node's peer has reported. */
  private Optional<RoleChanged> lastRoleChange = Optional.empty();

  /** The latest streams that other nodes have opened since this node began to lead the group. */
  private final Set<Long> acceptedStreams = new LinkedHashSet<>();

  /** The group begins to serve. Its peer may have been elected long before. */
  void open(ActorRef<GroupProcessor.Message> started) {
    processor = started;
    beginLeading();
  }

  /** A regrouping has replaced the group. Its processor returns the commands, and stops. */
  void close() {
    endLeading();
    if (processor != null) {
      tellProcessor(new GroupProcessor.Stop());
      processor = null;
    }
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
    endLeading();
    lastRoleChange = roleChange;
    beginLeading();
  }

  private void beginLeading() {
    if (isLedHere()) {
      tellProcessor(new GroupProcessor.LeadershipGained(lastRoleChange.get().peer()));
    }
  }

  private void endLeading() {
    if (isLedHere()) {
      acceptedStreams.clear();
      tellProcessor(new GroupProcessor.LeadershipLost());
    }
  }

  boolean isLedHere() {
    return processor != null && isElected();
  }

  private boolean isElected() {
    return lastRoleChange.isPresent() && lastRoleChange.get().role() == RaftStatus.Role.LEADER;
  }

  /**
   * Whether an event of a peer on this node is irrelevant, because another peer on this node leads.
   * Only tests run several peers of a group on one node.
   *
   * @param roleChange empty if the peer has failed
   */
  boolean ignores(PeerId peer, Optional<RoleChanged> roleChange) {
    if (!isElected() || lastRoleChange.get().peer().equals(peer)) {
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
