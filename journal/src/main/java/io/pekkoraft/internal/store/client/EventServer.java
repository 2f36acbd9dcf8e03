package io.pekkoraft.internal.store.client;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.transport.node.ClockedCalls;
import io.pekkoraft.internal.core.transport.request.NodeService;
import io.pekkoraft.internal.store.writer.EventWriters;
import io.pekkoraft.internal.store.writer.WriterRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.util.ByteString;

/**
 * Receives lists of event store requests from other nodes, and submits them to the writers on this
 * node. A writer is the actor that serves the requests of one event group on the leader's node. An
 * event group is a Raft group that stores a share of the entities. {@link WriterLink} is the
 * sending side, and {@link ListFormat} defines the messages. This class is thread-safe.
 */
public final class EventServer implements NodeService {
  static final String SERVICE = "raft-events/3";

  private final Placement placement;
  private final EventWriters writers;
  private final ProjectionProtocol projections;
  private final Executor peers;
  private final MultipartServer transfers;

  private EventServer(
      ActorSystem<?> system,
      Placement placement,
      EventWriters writers,
      ProjectionProtocol projections) {
    var dispatcher = RaftDispatchers.peers(system);
    this.placement = placement;
    this.writers = writers;
    this.projections = projections;
    this.peers = dispatcher;
    this.transfers =
        new MultipartServer(
            this::submit,
            MemoryBudget.get(system).bytesFor(MemoryBudget.Share.TRANSFERS),
            RaftDispatchers.blocking(system),
            (delay, task) -> SchedulerTimers.once(system.scheduler(), delay, task, dispatcher));
  }

  /**
   * Registers the server as soon as this node has a committed placement table, which records the
   * groups and the nodes that hold their replicas. The server must not accept requests earlier,
   * because this node may be configured with a different number of event groups than the cluster
   * has. Without a cluster, this method does nothing.
   */
  public static void start(
      ActorSystem<?> system,
      Placement placement,
      EventWriters writers,
      ProjectionProtocol projections) {
    placement
        .node()
        .map(node -> new ClockedCalls(node, SERVICE))
        .ifPresent(calls ->
            placement
                .placed()
                .thenRun(
                    () -> calls.serve(new EventServer(system, placement, writers, projections))));
  }

  @Override
  public CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout) {
    return call(content, timeout, part -> {});
  }

  @Override
  public CompletionStage<StatusReply<byte[]>> call(
      byte[] content, Duration timeout, Consumer<byte[]> earlierParts) {
    return transfers
        .answer(content, earlierParts)
        .thenApply(StatusReply::success)
        .exceptionallyCompose(failure ->
            ExceptionCauses.unwrapped(failure) instanceof RaftException refusal
                ? CompletableFuture.completedStage(StatusReply.error(refusal))
                : CompletableFuture.failedStage(failure));
  }

  private CompletionStage<ByteString> submit(
      byte[] list, LongConsumer reservation, Consumer<byte[]> earlierParts) {
    var format = projections.requestFormat();
    var entries = ListFormat.readRequests(format, list);
    var group = entries.get(0).group();
    var layout = placement.layout();
    var reply = new ListReply(format, entries.size(), earlierParts, peers);
    var requests = new ArrayList<WriterRequest>(entries.size());
    for (var entry : entries) {
      if (layout.numberOfSlice(entry.request().slice()) != group) {
        throw new IllegalArgumentException("A list has a request for another group.");
      }
      requests.add(
          new WriterRequest(
              entry.sender(),
              entry.request(),
              reservation,
              (result, failure) -> reply.ended(entry, result, failure)));
    }
    writers.of(group).submit(requests);
    return reply.lastPart;
  }
}
