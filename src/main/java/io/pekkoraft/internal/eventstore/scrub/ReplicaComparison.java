package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.PinnedView;
import io.pekkoraft.internal.eventstore.replica.PinnedView.Digest;
import io.pekkoraft.internal.eventstore.scrub.DigestFormat.Pin;
import io.pekkoraft.internal.eventstore.scrub.DigestFormat.Pinned;
import io.pekkoraft.internal.eventstore.scrub.DigestFormat.Read;
import io.pekkoraft.internal.eventstore.scrub.Verdict.Answer;
import io.pekkoraft.internal.group.PeerRegistry;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.request.NodeService;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/**
 * Compares the data of this node's replicas with that of the others, one span of keys at a time.
 * All replicas pin a view, and then read the span at the newest of the pinned batches. A node
 * judges only its own replica, so no request changes another node.
 */
final class ReplicaComparison implements NodeService {
  /** Part of the wire format: with another value, equal data has other digests. */
  private static final int SPAN_COST = 1 << 20;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration VIEW_LIFETIME = TIMEOUT.multipliedBy(2);
  private static final int ATTEMPTS = 3;

  private final ActorSystem<?> system;
  private final Placement placement;
  private final RaftNode node;
  private final NodeStore store;
  private final Executor readers;
  private final Map<Long, PinnedView> views = new ConcurrentHashMap<>();

  record Span(Verdict verdict, int cost, Optional<Bytes> nextKey) {}

  ReplicaComparison(ActorSystem<?> system, Placement placement, RaftNode node, Executor readers) {
    this.system = system;
    this.placement = placement;
    this.node = node;
    this.store = NodeStore.get(system);
    this.readers = readers;
    node.serve(DigestFormat.SERVICE, this);
  }

  /** The peer of a group on this node. */
  Optional<PeerId> ownPeer(int group) {
    return placement.peers(group).stream()
        .filter(peer -> placement.nodeOf(peer).equals(Optional.of(node.address())))
        .findFirst();
  }

  /** Whether this node's replica of a group is a copy that was not found sound yet. Blocks. */
  boolean hasCopy(int group) {
    return ownPeer(group).filter(own -> closedView(group, own).isCopy()).isPresent();
  }

  private PinnedView closedView(int group, PeerId own) {
    var view = store.pin(Placement.groupName(group), own);
    view.close();
    return view;
  }

  /**
   * Compares a group. It marks this node's storage engine if its replica is outvoted, and confirms
   * a sound copy. Blocks.
   */
  Verdict compare(int group, IntConsumer throttle) {
    var own = ownPeer(group);
    var atStart = own.map(peer -> closedView(group, peer));
    var worst = Verdict.SOUND;
    var from = own.map(peer -> Bytes.EMPTY);
    while (from.isPresent() && worst != Verdict.OUTVOTED) {
      Span span;
      var attempts = 0;
      do {
        span = compareSpan(group, own.get(), from.get());
        throttle.accept(span.cost());
      } while (span.verdict() == Verdict.UNKNOWN && ++attempts < ATTEMPTS);
      worst = Collections.max(List.of(worst, span.verdict()));
      from = span.verdict() == Verdict.UNKNOWN ? Optional.empty() : span.nextKey();
    }
    if (worst == Verdict.SOUND) {
      atStart.ifPresent(PinnedView::confirmCopy);
    }
    return worst;
  }

  Span compareSpan(int group, PeerId own, Bytes from) {
    var name = Placement.groupName(group);
    var others = placement.peers(group).stream().filter(peer -> !peer.equals(own)).toList();
    try (var view = store.pin(name, own)) {
      var pins =
          await(
              ask(
                  others,
                  peer -> DigestFormat.write(new Pin(name, peer)),
                  (peer, reply) -> DigestFormat.pinned(reply)),
              some -> false);
      if (view.lastBatch() == 0) {
        var isEmpty = pins.values().stream().allMatch(pin -> pin.lastBatch() == 0);
        return new Span(isEmpty ? Verdict.SOUND : Verdict.UNKNOWN, 0, Optional.empty());
      }
      // A replica that awaits its copy, or is from before a recovery, has no say.
      pins.values().removeIf(pin -> pin.groupId() != view.group().value());
      var batch =
          pins.values().stream().mapToLong(Pinned::lastBatch).reduce(view.lastBatch(), Math::max);
      var reading =
          digest(view, batch, from)
              .thenApply(Optional::of)
              .exceptionally(lagging -> Optional.empty());
      var calls =
          ask(
              pins.keySet(),
              peer -> DigestFormat.write(new Read(pins.get(peer).view(), batch, from)),
              (peer, reply) -> new Answer<>(DigestFormat.digest(reply), pins.get(peer).isCopy()));
      if (reading.join().isEmpty()) {
        return new Span(Verdict.UNKNOWN, SPAN_COST, Optional.empty());
      }
      var digest = reading.join().get();
      Function<Collection<Answer<Digest>>, Verdict> judge =
          replies -> {
            var answers = new ArrayList<>(replies);
            answers.add(new Answer<>(digest, view.isCopy()));
            return Verdict.of(digest, answers, others.size() + 1);
          };
      // A follower that lags would delay each span until the timeout.
      var verdict = judge.apply(await(calls, some -> judge.apply(some) == Verdict.SOUND).values());
      if (verdict == Verdict.OUTVOTED) {
        store.markOutvoted(
            view,
            "the data of "
                + name
                + "/"
                + own
                + " differs from that of the majority at batch "
                + batch,
            Instant.ofEpochMilli(ClusterClock.get(system).steadyMicros() / 1000));
      }
      // This node reads as much for the others as they read for it.
      return new Span(verdict, digest.cost() * (calls.size() + 1), digest.nextKey());
    }
  }

  private <R> Map<PeerId, CompletableFuture<R>> ask(
      Collection<PeerId> peers,
      Function<PeerId, byte[]> request,
      BiFunction<PeerId, byte[], R> parser) {
    var calls = new HashMap<PeerId, CompletableFuture<R>>();
    for (var peer : peers) {
      placement
          .nodeOf(peer)
          .filter(address -> node.uidOf(address).isPresent())
          .map(address -> node.call(address, DigestFormat.SERVICE, request.apply(peer), TIMEOUT))
          .map(call -> call.thenApply(reply -> parser.apply(peer, reply.getValue())))
          .ifPresent(
              call -> calls.put(peer, call.orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)));
    }
    return calls;
  }

  /** Waits until the replies are enough, or all calls have ended, and returns the replies. */
  static <R> Map<PeerId, R> await(
      Map<PeerId, CompletableFuture<R>> calls, Predicate<Collection<R>> areEnough) {
    var replies = new ConcurrentHashMap<PeerId, R>();
    var done = new CompletableFuture<Void>();
    var recorded = new ArrayList<CompletableFuture<Void>>();
    calls.forEach(
        (peer, call) ->
            recorded.add(
                call.thenAccept(
                    reply -> {
                      replies.put(peer, reply);
                      if (areEnough.test(replies.values())) {
                        done.complete(null);
                      }
                    })));
    CompletableFuture.allOf(recorded.toArray(CompletableFuture<?>[]::new))
        .whenComplete((all, noReply) -> done.complete(null));
    done.join();
    return new HashMap<>(replies);
  }

  private CompletableFuture<Digest> digest(PinnedView view, long batch, Bytes from) {
    var key = Arrays.copyOfRange(from.array(), from.offset(), from.offset() + from.size());
    return view.whenStored(batch)
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .thenApplyAsync(stored -> view.digest(batch, key, SPAN_COST), readers);
  }

  // The requests of other nodes.

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> call(byte[] content, Duration timeout) {
    var request = DigestFormat.request(content);
    var reply = request instanceof Pin pin ? onPin(pin) : onRead((Read) request);
    return reply.map(
        it ->
            it.thenApply(StatusReply::success)
                .exceptionally(
                    failure ->
                        StatusReply.error(
                            new RaftException.OutcomeUnknown(
                                "The replica was not read: " + failure))));
  }

  private Optional<CompletableFuture<byte[]>> onPin(Pin request) {
    return PeerRegistry.get(system)
        .find(request.group(), request.peer())
        .map(
            running ->
                CompletableFuture.supplyAsync(() -> DigestFormat.write(pin(request)), readers));
  }

  private Pinned pin(Pin request) {
    var id = ThreadLocalRandom.current().nextLong();
    var view = store.pin(request.group(), request.peer());
    views.put(id, view);
    CompletableFuture.delayedExecutor(VIEW_LIFETIME.toMillis(), TimeUnit.MILLISECONDS, readers)
        .execute(() -> take(id).ifPresent(PinnedView::close));
    return new Pinned(id, view.group().value(), view.lastBatch(), view.isCopy());
  }

  private Optional<PinnedView> take(long id) {
    return Optional.ofNullable(views.remove(id));
  }

  private Optional<CompletableFuture<byte[]>> onRead(Read request) {
    return take(request.view())
        .map(
            view ->
                digest(view, request.batch(), request.from())
                    .whenCompleteAsync((digest, failure) -> view.close(), readers)
                    .thenApply(DigestFormat::write));
  }
}
