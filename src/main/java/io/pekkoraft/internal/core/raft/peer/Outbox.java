package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Sends a peer's messages to the other peers of its group. Some messages must not be sent before
 * the changes that they report are durable (thesis §10.2.1). For example, a follower must not
 * acknowledge entries that it could still lose in a crash. The outbox holds such messages until the
 * journal has confirmed the write.
 */
public final class Outbox {
  private final GroupId group;
  private final PeerNetwork network;
  private final PeerEventWriter persistence;
  private final Deque<Held> held = new ArrayDeque<>();

  /**
   * A message that is held until the journal event with the number {@code eventNumber} is durable.
   */
  private record Held(long eventNumber, PeerId to, PeerMessage message) {
    /**
     * Returns whether {@code later} makes this message redundant, so that only {@code later} has to
     * be sent. Both messages must be {@code AppendAccepted}, or both {@code AppendRejected}, for
     * the same leader and term. The heartbeat round of {@code later} (a counter that the leader
     * sends with its requests, and that the replies repeat) must not be lower. For {@code
     * AppendAccepted}, the match index of {@code later} must not be lower either.
     */
    boolean isSupersededBy(Held later) {
      if (!to.equals(later.to) || !message.term().equals(later.message.term())) {
        return false;
      }
      if (message instanceof PeerMessage.AppendRejected before) {
        return later.message instanceof PeerMessage.AppendRejected after
            && after.round() >= before.round();
      }
      return message instanceof PeerMessage.AppendAccepted before
          && later.message instanceof PeerMessage.AppendAccepted after
          && after.matchIndex().isAtLeast(before.matchIndex())
          && after.round() >= before.round();
    }
  }

  Outbox(GroupId group, PeerNetwork network, PeerEventWriter persistence) {
    this.group = group;
    this.network = network;
    this.persistence = persistence;
  }

  /** Sends a message at once. The message must not depend on a change that is not durable yet. */
  public void sendNow(PeerId to, PeerMessage message) {
    network.send(to, new PeerEnvelope(group, message));
  }

  /**
   * Sends a message that may wait briefly to be combined with messages of other groups to the same
   * node.
   */
  public void sendCoalesced(PeerId to, PeerMessage message) {
    network.sendCoalesced(to, new PeerEnvelope(group, message));
  }

  /** Sends a message when all changes that the peer has made so far are durable. */
  public void sendWhenDurable(PeerId to, PeerMessage message) {
    var eventNumber = persistence.lastStagedEvent();
    if (persistence.isDurable(eventNumber)) {
      network.send(to, new PeerEnvelope(group, message));
      return;
    }
    var latest = new Held(eventNumber, to, message);
    if (!held.isEmpty()
        && held.peekLast().eventNumber() == eventNumber
        && held.peekLast().isSupersededBy(latest)) {
      held.removeLast();
    }
    held.addLast(latest);
  }

  /**
   * Sends the held messages whose changes are now durable. A message is dropped if the next message
   * is sent at the same time and makes it redundant.
   */
  public void release() {
    while (isReleasable(held.peekFirst())) {
      var next = held.removeFirst();
      if (!isReleasable(held.peekFirst()) || !next.isSupersededBy(held.peekFirst())) {
        network.send(next.to(), new PeerEnvelope(group, next.message()));
      }
    }
  }

  private boolean isReleasable(Held message) {
    return message != null && persistence.isDurable(message.eventNumber());
  }
}
