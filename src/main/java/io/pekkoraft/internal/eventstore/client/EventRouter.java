package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.Insertion;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.SizeLimit;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.routing.LeaderService;
import io.pekkoraft.internal.eventstore.writer.ActorHost;
import io.pekkoraft.internal.eventstore.writer.EventWriter;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.raft.persistence.MemoryBudget;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Connects the clients of the event store to its writers. A request for a peer on this node goes
 * straight to the local writer; any other travels as a request to this service on the peer's node.
 */
public final class EventRouter extends LeaderService implements EventClient, EventTransport {
  private static final String SERVICE = "raft-events/1";

  /** {@link GroupRequests} ends each request in time, unless the actor system terminates. */
  private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(5);

  private final Ask ask;
  private final Placement placement;
  private final long uid;
  private final List<EventWriter> writers;
  private final List<GroupChannels> groups;
  private final MultipartServer server;
  private final ActorHost host;
  private final WriteChannel writes;

  /**
   * Encodes and decodes large values, which would delay the peers on the threads of the transport.
   */
  private final Executor executor;

  private volatile @Nullable Throwable refusal;

  public EventRouter(ActorSystem<?> system, Placement placement, List<EventWriter> writers) {
    super(placement, SERVICE);
    this.ask = Ask.in(system);
    this.placement = placement;
    this.uid = placement.incarnation().map(NodeIncarnation::uid).orElse(Sender.LOCAL.uid());
    this.writers = writers;
    this.host = new ActorHost(system, "raft-event-client", System::currentTimeMillis);
    this.groups =
        IntStream.range(0, writers.size())
            .mapToObj(group -> new GroupChannels(group, this, host, ask::nanoTime))
            .toList();
    this.writes =
        new WriteChannel(
            (node, list, timeout, parts) ->
                calls().call(node, list, timeout, parts).thenApply(StatusReply::getValue),
            host::execute);
    this.executor = RaftDispatchers.blocking(system);
    this.server =
        new MultipartServer(
            this::serve,
            MemoryBudget.get(system).bytesFor(MemoryBudget.Share.TRANSFERS),
            executor,
            host::schedule);
    startServing();
    placement.refused().thenAccept(reason -> refusal = reason);
  }

  @Override
  public int groupCount() {
    return groups.size();
  }

  @Override
  public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
    if (refusal != null) {
      return CompletableFuture.failedStage(refusal);
    }
    var result = new CompletableFuture<R>();
    groups
        .get(groupOf(request))
        .ask(request, timeout, within(timeout.plus(TIMEOUT_MARGIN), Ask.completing(result)));
    return result;
  }

  @Override
  public boolean isReachable(PeerId peer) {
    return remoteNodeOf(peer).isPresent() || isLocal(peer);
  }

  @Override
  public <R> void send(
      PeerId peer,
      EventRequest<R> request,
      Duration timeout,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var sender = Sender.of(request, uid, placement.evictions());
    var address = remoteNodeOf(peer);
    if (address.isEmpty() && isLocal(peer)) {
      writers.get(groupOf(request)).submit(sender, request, within(timeout, callback));
    } else if (address.isEmpty()) {
      callback.accept(
          null, new NotLeader("The node of peer " + peer + " is not reachable.", Optional.empty()));
    } else if (!sendInList(address.get(), sender, request, timeout, unknownAtTimeout(callback))) {
      sendTo(address.get(), sender, request, timeout).whenComplete(unknownAtTimeout(callback));
    }
  }

  /** Returns false unless the request is a small write. */
  @SuppressWarnings("unchecked") // The result of an insertion is Done.
  private <R> boolean sendInList(
      Address node,
      Sender sender,
      EventRequest<R> request,
      Duration timeout,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    if (!(request instanceof Insertion) || Workload.of(request) != Workload.WRITE) {
      return false;
    }
    try {
      var bytes = RequestFormat.writeRequest(sender, request);
      if (bytes.size() > WriteChannel.MAX_BYTES) {
        return false;
      }
      writes.send(
          node,
          bytes.toArrayUnsafe(),
          timeout,
          failure -> callback.accept(failure == null ? (R) Done.done() : null, failure));
    } catch (RuntimeException refusal) {
      callback.accept(null, refusal);
    }
    return true;
  }

  private <R> CompletionStage<R> sendTo(
      Address node, Sender sender, EventRequest<R> request, Duration timeout) {
    var call =
        new MultipartCall(
            message -> calls().call(node, message, timeout).thenApply(StatusReply::getValue),
            executor);
    Function<Object, CompletionStage<byte[]>> send =
        ready -> {
          SizeLimit.check(request);
          return call.send(RequestFormat.writeRequest(sender, request));
        };
    // A large write travels only to a node that has just answered as the leader.
    var reply =
        request instanceof Insertion write && Workload.of(write) == Workload.LARGE_WRITE
            ? sendTo(node, sender, new Describe(write.persistenceId()), timeout)
                .thenComposeAsync(send, executor)
            : CompletableFuture.completedStage(request).thenCompose(send);
    return reply.thenApply(bytes -> RequestFormat.readResult(request, bytes));
  }

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> call(
      byte[] content, Duration timeout, Consumer<byte[]> earlierParts) {
    if (!isPlaced() || content[0] != WriteChannel.MARK) {
      return call(content, timeout);
    }
    var list = RequestFormat.readWrites(content);
    var reply = new WriteListReply(list.size(), earlierParts, host::execute);
    for (var i = 0; i < list.size(); i++) {
      var position = i;
      var write = list.get(position);
      writers
          .get(groupOf(write.request()))
          .submit(
              write.sender(), write.request(), (done, failure) -> reply.ended(position, failure));
    }
    return Optional.of(reply.lastPart.thenApply(StatusReply::success));
  }

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> call(byte[] content, Duration timeout) {
    if (!isPlaced()) {
      return Optional.empty();
    }
    return Optional.of(
        server
            .answer(content)
            .thenApply(StatusReply::success)
            .exceptionallyCompose(
                failure ->
                    Causes.unwrapped(failure) instanceof RaftException refusal
                        ? CompletableFuture.completedStage(StatusReply.error(refusal))
                        : CompletableFuture.failedStage(failure)));
  }

  private CompletionStage<ByteString> serve(byte[] content, LongConsumer reservation) {
    var received = RequestFormat.readRequest(content);
    return serve(received.sender(), received.request(), reservation);
  }

  private <R> CompletionStage<ByteString> serve(
      Sender sender, EventRequest<R> request, LongConsumer reservation) {
    var reply = new CompletableFuture<ByteString>();
    writers
        .get(groupOf(request))
        .submit(
            sender,
            request,
            reservation,
            (result, failure) -> {
              if (failure == null) {
                reply.complete(RequestFormat.writeResult(request, result));
              } else if (failure instanceof SequenceConflict conflict) {
                reply.complete(RequestFormat.writeConflict(conflict));
              } else {
                reply.completeExceptionally(failure);
              }
            });
    return reply;
  }

  private int groupOf(EventRequest<?> request) {
    return Slices.groupOfSlice(request.slice(), writers.size());
  }

  private <R> BiConsumer<@Nullable R, @Nullable Throwable> within(
      Duration timeout, BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    return ask.expect(timeout, Runnable::run, unknownAtTimeout(callback));
  }

  private static <R> BiConsumer<@Nullable R, @Nullable Throwable> unknownAtTimeout(
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    return (result, failure) -> {
      var cause = Causes.unwrapped(failure);
      callback.accept(
          result,
          cause instanceof TimeoutException ? new OutcomeUnknown(cause.getMessage()) : cause);
    };
  }
}
