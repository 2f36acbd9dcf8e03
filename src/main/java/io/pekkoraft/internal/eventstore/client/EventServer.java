package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.writer.EventWriter;
import io.pekkoraft.internal.eventstore.writer.WriterRequest;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.transport.node.ClockedCalls;
import io.pekkoraft.internal.transport.request.NodeService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.util.ByteString;

/** Passes the lists of other nodes to the writers of this one. Thread-safe. */
public final class EventServer implements NodeService {
  static final String SERVICE = "raft-events/2";

  private final List<EventWriter> writers;
  private final Executor peers;
  private final MultipartServer transfers;

  private EventServer(ActorSystem<?> system, List<EventWriter> writers) {
    var dispatcher = RaftDispatchers.peers(system);
    this.writers = writers;
    this.peers = dispatcher;
    this.transfers =
        new MultipartServer(
            this::submit,
            MemoryBudget.get(system).bytesFor(MemoryBudget.Share.TRANSFERS),
            RaftDispatchers.blocking(system),
            (delay, task) -> system.scheduler().scheduleOnce(delay, task, dispatcher));
  }

  /**
   * Serves once the groups are placed. Until then, this node may be configured for another number
   * of them.
   *
   * @param writers by the numbers of their groups
   */
  public static void start(ActorSystem<?> system, Placement placement, List<EventWriter> writers) {
    placement
        .node()
        .map(node -> new ClockedCalls(node, SERVICE))
        .ifPresent(
            calls ->
                placement.placed().thenRun(() -> calls.serve(new EventServer(system, writers))));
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
        .exceptionallyCompose(
            failure ->
                Causes.unwrapped(failure) instanceof RaftException refusal
                    ? CompletableFuture.completedStage(StatusReply.error(refusal))
                    : CompletableFuture.failedStage(failure));
  }

  private CompletionStage<ByteString> submit(
      byte[] list, LongConsumer reservation, Consumer<byte[]> earlierParts) {
    var entries = ListFormat.readRequests(list);
    var group = groupOf(entries.get(0));
    var reply = new ListReply(entries.size(), earlierParts, peers);
    var requests = new ArrayList<WriterRequest>(entries.size());
    for (var entry : entries) {
      if (groupOf(entry) != group) {
        throw new IllegalArgumentException("A list has requests for several groups.");
      }
      requests.add(
          new WriterRequest(
              entry.sender(),
              entry.request(),
              reservation,
              (result, failure) -> reply.ended(entry, result, failure)));
    }
    writers.get(group).submit(requests);
    return reply.lastPart;
  }

  private int groupOf(ListFormat.Entry entry) {
    return Slices.groupOfSlice(entry.request().slice(), writers.size());
  }
}
