package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.GetLeadership;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedCommand;
import io.pekkoraft.protocol.ClientMessage.CloseSession;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import io.pekkoraft.protocol.ClientMessage.KeepAlive;
import io.pekkoraft.protocol.ClientMessage.OpenSession;
import io.pekkoraft.protocol.ClientMessage.PollKeys;
import io.pekkoraft.protocol.ClientMessage.PollNotifications;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Lets production client code in one simulated process, such as {@code RaftGroup}, reach all peers
 * of the group, although simulated nodes have no Pekko remoting.
 *
 * <p>Each running peer is registered in the process's {@link PeerRegistry} as if it were local,
 * with an actor reference that forwards requests over the simulated network. Requests and replies
 * between two processes can be lost or delayed.
 */
final class PeersOnNetwork {
  private final SimulatedClient.Shared shared;
  private final Node node;
  private final PeerRegistry registry;
  private final Map<PeerId, PeerNetwork> registered = new TreeMap<>();

  PeersOnNetwork(Node node, SimulatedClient.Shared shared) {
    this.shared = shared;
    this.node = node;
    this.registry = PeerRegistry.get(node.system());
  }

  /**
   * Registers the given peer in this process if the peer's actor is running, and unregisters it
   * otherwise.
   */
  void updateReference(PeerId id) {
    var isReachable = shared.processes().reachable(id).isPresent();
    if (isReachable && !registered.containsKey(id)) {
      registered.put(id, registry.networkOf(PeerProcesses.GROUP, id));
      registered.get(id).register(StubActorRef.of(node, message -> send(id, message)));
    } else if (!isReachable && registered.containsKey(id)) {
      registered.remove(id).unregister();
    }
  }

  private void send(PeerId to, RaftMessage message) {
    // Send the requests one by one, because in production a RequestBatch never crosses the network.
    if (message instanceof RequestBatch batch) {
      batch.requests().take().forEach(request -> send(to, request));
      // In production, a peer receives GetLeadership only from its own process. Drop the message if
      // it is addressed to another process.
    } else if (!(message instanceof GetLeadership) || to.equals(node.peer())) {
      carry(node.peer(), to, () -> deliver(to, message));
    }
  }

  private void carry(PeerId from, PeerId to, Runnable delivery) {
    if (from.equals(to)) {
      delivery.run();
    } else {
      shared.network().carry(from, to, delivery);
    }
  }

  private void deliver(PeerId to, RaftMessage message) {
    var peer = shared.processes().reachable(to).orElse(null);
    if (peer == null) {
      return;
    }
    shared.oracles().countRequest();
    var sent = withReplyOverNetwork(to, message);
    shared
        .trace()
        .record(
            shared.world().now(), to, node.peer() + " sends " + sent.getClass().getSimpleName());
    shared.world().runAs(peer, () -> shared.processes().reference(peer).tell(sent));
  }

  private RaftMessage withReplyOverNetwork(PeerId to, RaftMessage message) {
    return switch (message) {
      case GetMembers request -> new GetMembers(replyOverNetwork(to, request.replyTo()));
      case PollNotifications poll ->
          new PollNotifications(
              poll.groupId(), poll.after(), poll.leader(), replyOverNetwork(to, poll.replyTo()));
      case PollKeys(var group, var keys, var after, var leader, var rounds, var replyTo) ->
          new PollKeys(group, keys, after, leader, rounds, replyOverNetwork(to, replyTo));
      case ReadWithIndex<?> read -> withReplyOverNetwork(to, read);
      case OpenSession open -> new OpenSession(replyOverNetwork(to, open.replyTo()));
      case ProposeOnce<?> once -> withReplyOverNetwork(to, once);
      case KeepAlive keep ->
          new KeepAlive(
              keep.session(), keep.lowestUnanswered(), replyOverNetwork(to, keep.replyTo()));
      case CloseSession close ->
          new CloseSession(close.session(), replyOverNetwork(to, close.replyTo()));
      case GetLeadership _ -> message;
      case Propose<?> propose -> withReplyOverNetwork(to, propose);
      default -> withReplyOverNetwork(to, (Read<?>) message);
    };
  }

  private <R> Propose<R> withReplyOverNetwork(PeerId to, Propose<R> propose) {
    return new Propose<>(received(to, propose.command()), replyOverNetwork(to, propose.replyTo()));
  }

  private <R> ProposeOnce<R> withReplyOverNetwork(PeerId to, ProposeOnce<R> once) {
    return new ProposeOnce<>(
        once.number(), received(to, once.command()), replyOverNetwork(to, once.replyTo()));
  }

  private <R> Command<R> received(PeerId to, Command<R> command) {
    return command instanceof SerializedCommand<R> serialized && !to.equals(node.peer())
        ? serialized.withoutCopy()
        : command;
  }

  private <R> Read<R> withReplyOverNetwork(PeerId to, Read<R> read) {
    return new Read<>(read.query(), read.consistency(), replyOverNetwork(to, read.replyTo()));
  }

  private <R> ReadWithIndex<R> withReplyOverNetwork(PeerId to, ReadWithIndex<R> read) {
    return new ReadWithIndex<>(
        read.query(), read.consistency(), replyOverNetwork(to, read.replyTo()));
  }

  private <A> ActorRef<A> replyOverNetwork(PeerId peer, ActorRef<A> replyTo) {
    return StubActorRef.of(
        node,
        reply ->
            carry(
                peer,
                node.peer(),
                () -> {
                  if (node.isAlive()) {
                    shared.world().runAs(node, () -> replyTo.tell(reply));
                  }
                }));
  }
}
