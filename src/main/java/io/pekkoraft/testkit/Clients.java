package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.RaftMessage;
import io.pekkoraft.testkit.linearizability.History;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Implements {@link Cluster#propose} and {@link Cluster#read} in a simulation. It delivers each
 * request directly to one peer, without retries or a session, and records the requests and replies
 * so that the history can be checked for linearizability. A read that is allowed to miss recent
 * writes is instead checked against the {@link AcknowledgedWrites}.
 */
final class Clients {
  private final SimulatedClient.Shared shared;
  private final History possiblyStaleReads = new History();
  private final AcknowledgedWrites acknowledged = new AcknowledgedWrites();
  private final Map<Node, Integer> pending = new IdentityHashMap<>();

  Clients(SimulatedClient.Shared shared) {
    this.shared = shared;
  }

  <R> Request<R> propose(PeerId peer, Command<R> command) {
    var call = shared.history().called(peer, command);
    return ask(
        peer,
        command,
        call,
        replyTo -> new Propose<>(command, replyTo),
        done -> acknowledged.add(shared.world().now(), shared.monotonicReads().indexOf(command)));
  }

  <R> Request<R> read(PeerId peer, Query<R> query, ReadConsistency consistency) {
    Function<ActorRef<StatusReply<R>>, RaftMessage> read =
        replyTo -> new Read<>(query, consistency, replyTo);
    if (!AcknowledgedWrites.mayMissWrites(consistency)) {
      return ask(peer, query, shared.history().called(peer, query), read, done -> {});
    }
    var requiredIndex = acknowledged.requiredIndex(consistency, shared.world().now());
    return ask(
        peer,
        query,
        possiblyStaleReads.called(peer, query),
        read,
        done -> shared.monotonicReads().check(requiredIndex, done));
  }

  /** Returns the highest log index of a write that was sent through this class and acknowledged. */
  long latestAcknowledged() {
    return acknowledged.highestIndex();
  }

  private <R> Request<R> ask(
      PeerId peer,
      Object message,
      History.Call call,
      Function<ActorRef<StatusReply<R>>, RaftMessage> createMessage,
      Consumer<Request<R>> onSuccess) {
    var node = shared.processes().reachable(peer).orElse(null);
    var request = new Request<R>(message, node, call);
    shared.record(
        peer, (request.isRead() ? "is asked to read " : "is asked to propose ") + message);
    shared.requests().add(request);
    if (node == null) {
      request.answered(StatusReply.error(new NotLeader(Optional.empty())));
      return request;
    }
    shared.oracles().countRequest();
    requirePendingWithinLimit(node);
    pending.merge(node, 1, Integer::sum);
    ActorRef<StatusReply<R>> replyTo =
        StubActorRef.of(node, reply -> onReply(node, request, reply, onSuccess));
    shared
        .world()
        .runAs(node, () -> shared.processes().reference(node).tell(createMessage.apply(replyTo)));
    return request;
  }

  /**
   * Checks that the peer holds no more unanswered requests than {@code proposals.max-pending} and
   * {@code reads.max-pending} allow together. The check is skipped while the simulation is holding
   * back tasks of the peer's {@link Node}, because requests may then still be in the peer's
   * mailbox.
   */
  private void requirePendingWithinLimit(Node node) {
    var settings = shared.settings();
    var maxPending = settings.proposals().maxPending() + settings.limits().maxPendingReads();
    var unanswered = pending.getOrDefault(node, 0);
    if (!node.hasParkedTasks() && unanswered > maxPending) {
      shared
          .world()
          .fail(
              new AssertionError(
                  "%s has %d unanswered requests, but its settings allow only %d"
                      .formatted(node, unanswered, maxPending)));
    }
  }

  int pending(PeerId peer) {
    return shared.processes().reachable(peer).map(node -> pending.getOrDefault(node, 0)).orElse(0);
  }

  private <R> void onReply(
      Node node, Request<R> request, StatusReply<R> reply, Consumer<Request<R>> onSuccess) {
    pending.merge(node, -1, Integer::sum);
    try {
      request.answered(reply);
      shared.trace().record(shared.world().now(), node, 0, request::toString);
      if (reply.isSuccess()) {
        onSuccess.accept(request);
      }
    } catch (AssertionError e) {
      // Report the error to the simulation instead of throwing it, because the peer's code calls
      // this callback.
      shared.world().fail(e);
    }
  }
}
