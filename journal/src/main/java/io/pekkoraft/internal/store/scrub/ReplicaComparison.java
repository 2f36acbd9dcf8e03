package io.pekkoraft.internal.store.scrub;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.store.replica.HeldHandles;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.PinnedHandle;
import io.pekkoraft.internal.store.replica.PinnedHandle.Digest;
import io.pekkoraft.internal.store.replica.Replica;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * Compares the data of this node's replicas with the replicas on other nodes, and answers the
 * corresponding requests from those nodes. The comparison finds wrong data that has valid
 * checksums. It is part of the {@link Scrub}, which periodically reads all data of a node to find
 * corruption.
 *
 * <p>One call of {@link #compare} covers one <em>span</em>, which is a range of keys of limited
 * size. The protocol has two requests. {@link Pin} makes another replica open ("pin") a read
 * handle, which is a snapshot of its database. The handle also records the batches of writes that
 * follow, so that all replicas can be read as of the same batch. {@link Read} asks for the digest
 * of the span as of that batch. {@link SpanComparison} describes the details.
 *
 * <p>A node draws conclusions only about its own replicas, so no request changes the data of
 * another node. Thread-safe; no method blocks.
 */
final class ReplicaComparison {
  static final int SPAN_BYTES = 512 << 10;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration HANDLE_LIFETIME = TIMEOUT.multipliedBy(2);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final RaftNode node;
  private final NodeStore store;
  private final Executor readers;
  private final HeldHandles<PinnedHandle> handles;
  private final TypedService<Pin, Pinned> pinService;
  private final TypedService<Read, Digest> digestService;

  record Pin(String group, PeerId peer) {}

  record Pinned(@JsonProperty("view") long handle, long groupId, long lastBatch, boolean isCopy) {}

  /**
   * A request to compute the digest of a span as of the given batch, and then to close the pinned
   * read handle. A request with a {@code maxBytes} of 0 serves only to close the handle.
   */
  record Read(@JsonProperty("view") long handle, long batch, Bytes from, int maxBytes) {
    static Read nothingOf(Pinned pin) {
      return new Read(pin.handle(), pin.lastBatch(), Bytes.EMPTY, 0);
    }
  }

  /**
   * The outcome of comparing one span.
   *
   * @param cost the number of bytes that the span counts against the scrub's rate limit
   * @param nextKey the key at which the next span starts. Empty after the last span. It may also be
   *     empty if the comparison could not be carried out
   */
  record Span(ComparisonResult verdict, int cost, Optional<Bytes> nextKey) {
    static final Span UNKNOWN = new Span(ComparisonResult.UNKNOWN, 0, Optional.empty());
  }

  ReplicaComparison(ActorSystem<?> system, NodeStore store, Placement placement, RaftNode node) {
    this.system = system;
    this.placement = placement;
    this.node = node;
    this.store = store;
    this.readers = RaftDispatchers.blocking(system);
    this.handles = new HeldHandles<>(HANDLE_LIFETIME, PinnedHandle::close, clock(), readers);
    var own = Optional.of(node);
    this.pinService =
        new TypedService<>(own, "raft-scrub-pin/1", Pin.class, Pinned.class, this::onPin);
    this.digestService =
        new TypedService<>(own, "raft-scrub-digest/1", Read.class, Digest.class, this::onRead);
  }

  SystemClock clock() {
    return SystemClock.of(system);
  }

  TypedService<Pin, Pinned> pinService() {
    return pinService;
  }

  TypedService<Read, Digest> digestService() {
    return digestService;
  }

  List<PeerId> peersOf(Replica replica) {
    return GroupLayout.numberIn(replica.group(), Placement.GROUP_PREFIX)
        .map(placement::peers)
        .orElse(List.of());
  }

  /**
   * Returns true if the {@link Placement} lists the replica as a member of its group. The result is
   * false while this node does not know the members, and for a replica that has been moved to
   * another node and is about to be deleted from this node.
   */
  boolean isMember(Replica replica) {
    return peersOf(replica).contains(replica.peer());
  }

  /**
   * Compares about {@code maxBytes} of a local replica's data, starting at the key {@code from}. If
   * the result is {@link ComparisonResult#OUTVOTED}, which means that a majority of the replicas
   * agrees on different data, the local replica is marked as damaged, which stops it.
   */
  CompletableFuture<Span> compare(Replica replica, Bytes from, int maxBytes) {
    var peers = peersOf(replica);
    if (!peers.contains(replica.peer())) {
      return CompletableFuture.completedFuture(Span.UNKNOWN);
    }
    var others = peers.stream().filter(peer -> !peer.equals(replica.peer())).toList();
    return CompletableFuture.supplyAsync(replica::pinAndRecord, readers)
        .thenCompose(handle ->
            CompletableFuture.completedFuture(
                    new SpanComparison(this, replica.group(), handle, others, from, maxBytes))
                .thenCompose(SpanComparison::run)
                .whenCompleteAsync((span, failure) -> end(replica, handle, span), readers));
  }

  private void end(Replica replica, PinnedHandle handle, @Nullable Span span) {
    handle.close();
    if (span != null && span.verdict() == ComparisonResult.OUTVOTED) {
      replica.markDamaged(
          handle.databaseNumber(),
          "its data differs from that of the majority after batch " + handle.lastBatch(),
          /* isOutvoted= */ true);
    }
  }

  /**
   * Sends a request to the node of each given peer, and returns the pending replies by peer. Peers
   * on unreachable nodes are omitted, so that a node that is down does not delay every span.
   */
  <Q, R> Map<PeerId, CompletableFuture<R>> ask(
      Collection<PeerId> peers, TypedService<Q, R> service, Function<PeerId, Q> request) {
    var calls = new TreeMap<PeerId, CompletableFuture<R>>();
    for (var peer : peers) {
      placement
          .nodeOf(peer)
          .filter(address -> node.uidOf(address).isPresent())
          .map(address -> service.call(Optional.of(address), request.apply(peer), TIMEOUT))
          .ifPresent(call -> calls.put(peer, call));
    }
    return calls;
  }

  /**
   * Waits until the handle's replica has stored the given batch, and then computes the digest of a
   * span as of that batch. The future fails if the replica does not reach the batch within {@link
   * #TIMEOUT}.
   */
  CompletableFuture<Digest> digest(PinnedHandle handle, long batch, Bytes from, int maxBytes) {
    return clock()
        .orTimeout(handle.whenStored(batch), TIMEOUT)
        .thenApplyAsync(stored -> handle.digest(batch, from, maxBytes), readers);
  }

  // Handlers for the requests from other nodes.

  private CompletionStage<Pinned> onPin(Pin request) {
    // Reject the request if the peer has stopped. Its data could still be read, but the following
    // Read request may name a later batch, which a stopped peer would never store.
    if (PeerRegistry.get(system).find(request.group(), request.peer()).isEmpty()) {
      throw new IllegalStateException("The peer does not run on this node.");
    }
    return CompletableFuture.supplyAsync(
        () -> {
          var handle = store.pinAndRecord(request.group(), request.peer());
          return new Pinned(
              handles.hold(handle), handle.group().value(), handle.lastBatch(), handle.isCopy());
        },
        readers);
  }

  private CompletionStage<Digest> onRead(Read request) {
    return digest(
            handles.use(request.handle()), request.batch(), request.from(), request.maxBytes())
        .whenCompleteAsync((digest, failure) -> handles.release(request.handle()), readers);
  }
}
