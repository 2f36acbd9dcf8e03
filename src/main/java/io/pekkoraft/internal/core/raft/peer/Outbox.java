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
 * Sends messages to other peers and holds back those that must not leave before earlier changes are
 * durable (thesis §10.2.1).
 */
public final class Outbox {
  private final GroupId group;
  private final PeerNetwork network;
  private final PeerEventWriter persistence;
  private final Deque<Held> held = new ArrayDeque<>();

  /** A message that is sent when the peer event with the number {@code eventNumber} is durable. */
  private record Held(long eventNumber, PeerId to, PeerMessage message) {
    /**
     * Whether {@code later} makes this message superfluous. Both must be acceptances, or both
     * rejections, for the same leader and term. The round of {@code later} must not be lower; for
     * an acceptance, its match index must not be lower either.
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

  /** Sends the messages whose changes are durable now, except those that a later one supersedes. */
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
