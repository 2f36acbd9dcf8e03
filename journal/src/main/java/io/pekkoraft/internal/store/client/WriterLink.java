package io.pekkoraft.internal.store.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.node.ClockedCalls;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.writer.EventWriters;
import io.pekkoraft.internal.store.writer.WriterRequest;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/**
 * The {@link EventTransport} for one event group (a Raft group that stores a share of the
 * entities). It delivers a list of requests to the group's writer, which is the actor that serves
 * requests on the leader's node. If the target peer runs on this node, the list is submitted
 * directly. Otherwise the list is serialized and sent to the {@link EventServer} of the peer's
 * node.
 */
final class WriterLink implements EventTransport {
  private final LocalAsk ask;
  private final Placement placement;
  private final int group;
  private final EventWriters writers;
  private final ProjectionProtocol projections;
  private final long uid;

  /** This node's endpoint for calls to other nodes, or empty if the node runs without a cluster. */
  private final Optional<RaftNode> node;

  /**
   * The executor that encodes and decodes large values. The calling threads also run the Raft
   * peers, so doing this work on those threads would delay the peers.
   */
  private final Executor executor;

  WriterLink(
      ActorSystem<?> system,
      Placement placement,
      int group,
      EventWriters writers,
      ProjectionProtocol projections) {
    this.ask = LocalAsk.in(system);
    this.placement = placement;
    this.group = group;
    this.writers = writers;
    this.projections = projections;
    this.uid = placement.incarnation().map(NodeIncarnation::uid).orElse(RequestSender.LOCAL.uid());
    this.node = placement.node();
    this.executor = RaftDispatchers.blocking(system);
  }

  @Override
  public boolean send(PeerId to, ListAttempt list) {
    var address = placement.nodeOf(to);
    if (address.equals(node.map(RaftNode::address))) {
      submit(list);
    } else if (address.flatMap(node.orElseThrow()::uidOf).isEmpty()) {
      return false;
    } else if (list.request(0).workload() == Workload.LARGE_WRITE) {
      executor.execute(() -> call(address.get(), list));
    } else {
      call(address.get(), list);
    }
    return true;
  }

  private void submit(ListAttempt list) {
    var requests = new ArrayList<WriterRequest>(list.size());
    for (var i = 0; i < list.size(); i++) {
      var position = i;
      var request = list.request(position);
      requests.add(
          new WriterRequest(
              senderOf(request),
              request,
              (result, failure) -> list.answer(position, result, failure)));
    }
    list.end()
        .whenComplete(
            ask.expect(
                list.timeout(),
                Runnable::run,
                (end, timeout) -> Optional.ofNullable(timeout).ifPresent(list::failRest)));
    writers.of(group).submit(requests);
  }

  private void call(Address address, ListAttempt list) {
    var format = projections.requestFormat();
    var content = ListFormat.writeRequests(format, group, list, this::senderOf);
    if (list.hasEnded()) {
      // All requests have already failed, for example while they were being encoded, so there is
      // nothing to send.
      return;
    }
    var calls = new ClockedCalls(node.orElseThrow(), EventServer.SERVICE);
    new MultipartCall(
            message ->
                calls
                    .call(
                        address,
                        message,
                        list.timeout(),
                        part -> ListFormat.readPart(format, part, list))
                    .thenApply(StatusReply::getValue),
            executor)
        .send(content)
        .whenComplete((lastPart, failure) -> {
          if (failure != null) {
            list.failRest(failure);
            return;
          }
          ListFormat.readPart(format, lastPart, list);
          if (!list.hasEnded()) {
            list.failRest(new OutcomeUnknown("A part of the reply of " + address + " was lost."));
          }
        });
  }

  private RequestSender senderOf(EventRequest<?> request) {
    return RequestSender.of(request, uid, placement.evictions());
  }
}
