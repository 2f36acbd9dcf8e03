package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.HeldViews;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.PinnedView;
import io.pekkoraft.internal.eventstore.replica.PinnedView.Digest;
import io.pekkoraft.internal.eventstore.scrub.Verdict.Answer;
import io.pekkoraft.internal.group.PeerRegistry;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.node.TypedService;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Compares the data of this node's replicas with that of the others, one span of keys at a time.
 * All replicas pin a view. A majority then reads the span at the newest of the pinned batches, and
 * the rest only if that does not confirm it. A node judges only its own replica, so no request
 * changes another node.
 *
 * <p>Each span has views of its own, because a pass takes hours, and an open view delays erasures.
 * Spans of different batches still cover all data: damage to a key stays until a batch replaces
 * that key on all replicas. A missing answer never counts as a difference, because the verdict
 * {@code OUTVOTED} stops all peers of this node.
 */
final class ReplicaComparison {
  static final int SPAN_BYTES = 512 << 10;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration VIEW_LIFETIME = TIMEOUT.multipliedBy(2);

  /** How long a span waits for a replica that it may not need. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private static final int ATTEMPTS = 3;

  private final ActorSystem<?> system;
  private final Placement placement;
  private final RaftNode node;
  private final NodeStore store;
  private final Executor readers;
  private final HeldViews<PinnedView> views;
  private final TypedService<Pin, Pinned> pinService;
  private final TypedService<Read, Digest> digestService;

  record Pin(String group, PeerId peer) {}

  record Pinned(long view, long groupId, long lastBatch, boolean isCopy) {}

  /** Asks for the digest of a span, and closes the view. */
  record Read(long view, long batch, Bytes from, int maxBytes) {
    static Read nothingOf(Pinned pin) {
      return new Read(pin.view(), pin.lastBatch(), Bytes.EMPTY, 0);
    }
  }

  /**
   * @param cost what the throttle charges for the span
   * @param nextKey where the next span begins; empty after the last
   */
  record Span(Verdict verdict, int cost, Optional<Bytes> nextKey) {}

  ReplicaComparison(ActorSystem<?> system, Placement placement, RaftNode node, Executor readers) {
    this.system = system;
    this.placement = placement;
    this.node = node;
    this.store = NodeStore.get(system);
    this.readers = readers;
    this.views = new HeldViews<>(VIEW_LIFETIME, PinnedView::close, readers);
    var own = Optional.of(node);
    this.pinService =
        new TypedService<>(own, "raft-scrub-pin/1", Pin.class, Pinned.class, this::onPin);
    this.digestService =
        new TypedService<>(own, "raft-scrub-digest/1", Read.class, Digest.class, this::onRead);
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
   * Compares a group, from where an interrupted call has left it. It marks this node's storage
   * engine if its replica is outvoted, and confirms a sound copy. Blocks.
   */
  Verdict compare(int group, IntConsumer throttle) {
    var own = ownPeer(group);
    if (own.isEmpty()) {
      return Verdict.SOUND;
    }
    // Names the copy that is compared. One that replaces it meanwhile must not be confirmed.
    var atStart = closedView(group, own.get());
    var verdict =
        compareFrom(
            Bytes.EMPTY,
            from -> compareSpan(group, own.get(), from, SPAN_BYTES),
            throttle,
            key -> {});
    if (verdict == Verdict.SOUND) {
      NodeStore.get(system)
          .replica(Placement.groupName(group), own.get())
          .confirm(atStart.generation(), Instant.now());
    }
    return verdict;
  }

  /**
   * Returns the worst verdict of the spans from a key on.
   *
   * @param position gets the key at which a later call must begin. It never passes a difference,
   *     which that call would miss
   */
  static Verdict compareFrom(
      Bytes first, Function<Bytes, Span> spans, IntConsumer throttle, Consumer<Bytes> position) {
    var worst = Verdict.SOUND;
    var from = Optional.of(first);
    while (from.isPresent()) {
      Span span;
      var attempts = 0;
      do {
        span = spans.apply(from.get());
        throttle.accept(span.cost());
      } while (span.verdict() == Verdict.UNKNOWN && ++attempts < ATTEMPTS);
      worst = Collections.max(List.of(worst, span.verdict()));
      if (span.verdict() == Verdict.UNKNOWN || worst == Verdict.OUTVOTED) {
        return worst;
      }
      from = span.nextKey();
      if (worst == Verdict.SOUND) {
        from.ifPresent(position);
      }
    }
    position.accept(Bytes.EMPTY);
    return worst;
  }

  /** Compares about {@code maxBytes} from a key on. Blocks. */
  Span compareSpan(int group, PeerId own, Bytes from, int maxBytes) {
    return compareSpan(group, own, from, maxBytes, Optional.empty());
  }

  /**
   * @param known of this span, as the caller has read it from this replica. If the others confirm
   *     it, this node need not read the span again. It may be outdated, so it never counts as a
   *     difference
   */
  Span compareSpan(int group, PeerId own, Bytes from, int maxBytes, Optional<Digest> known) {
    var name = Placement.groupName(group);
    var peers = placement.peers(group);
    if (peers.isEmpty()) { // The group is being deleted, and must not pass for one with a single
      // replica.
      return new Span(Verdict.UNKNOWN, 0, Optional.empty());
    }
    var others = peers.stream().filter(peer -> !peer.equals(own)).toList();
    try (var view = store.pinAndRecord(name, own)) {
      var pinning = ask(others, pinService, peer -> new Pin(name, peer));
      // A replica whose store is stalled must not delay each span until the timeout.
      await(pinning, some -> 2 * (some.size() + 1) > peers.size());
      var pins = awaitBriefly(pinning);
      if (view.lastBatch() == 0) {
        var isEmpty = pins.values().stream().allMatch(pin -> pin.lastBatch() == 0);
        return new Span(isEmpty ? Verdict.SOUND : Verdict.UNKNOWN, 0, Optional.empty());
      }
      // A replica that awaits its copy, or is from before a recovery, has no say.
      pins.values().removeIf(pin -> pin.groupId() != view.group().value());
      // A view can move forward through its recorded batches, but not back.
      var batch =
          pins.values().stream().mapToLong(Pinned::lastBatch).reduce(view.lastBatch(), Math::max);
      Function<PeerId, Read> request =
          peer -> new Read(pins.get(peer).view(), batch, from, maxBytes);
      var calls = answers(askedFirst(pins, peers.size(), view.isCopy()), pins, request);
      var rest = pins.keySet().stream().filter(peer -> !calls.containsKey(peer)).toList();
      BiFunction<Digest, Collection<Answer<Digest>>, Verdict> judge =
          (mine, replies) -> {
            var answers = new ArrayList<>(replies);
            answers.add(new Answer<>(mine, view.isCopy()));
            return Verdict.of(mine, answers, others.size() + 1);
          };
      var found =
          known
              .filter(it -> judge.apply(it, awaitBriefly(calls).values()) == Verdict.SOUND)
              .or(() -> digestUnlessLagging(view, batch, from, maxBytes));
      if (found.isEmpty()) {
        return new Span(Verdict.UNKNOWN, maxBytes, Optional.empty());
      }
      var digest = found.get();
      Predicate<Collection<Answer<Digest>>> confirm =
          some -> judge.apply(digest, some) == Verdict.SOUND;
      if (confirm.test(awaitBriefly(calls).values())) {
        ask(rest, digestService, peer -> Read.nothingOf(pins.get(peer)));
      } else {
        calls.putAll(answers(rest, pins, request));
      }
      // A follower that lags would delay each span until the timeout.
      var verdict = judge.apply(digest, await(calls, confirm).values());
      if (verdict == Verdict.OUTVOTED) {
        store
            .replica(name, own)
            .markDamaged(
                view.generation(),
                "the data of "
                    + name
                    + "/"
                    + own
                    + " differs from that of the majority at batch "
                    + batch,
                true);
      }
      // This node may have to read as much for each of the others.
      return new Span(verdict, digest.cost() * (pins.size() + 1), digest.nextKey());
    }
  }

  /**
   * The fewest other replicas whose votes can confirm this one. Those with the newest batches have
   * the least to wait for, and equal ones share the work.
   */
  static List<PeerId> askedFirst(Map<PeerId, Pinned> pins, int replicas, boolean isOwnCopy) {
    var others = new ArrayList<>(pins.keySet());
    Collections.shuffle(others);
    return others.stream()
        .filter(peer -> !pins.get(peer).isCopy())
        .sorted(Comparator.comparingLong(peer -> -pins.get(peer).lastBatch()))
        .limit(replicas / 2 + (isOwnCopy ? 1 : 0))
        .toList();
  }

  private Map<PeerId, CompletableFuture<Answer<Digest>>> answers(
      List<PeerId> peers, Map<PeerId, Pinned> pins, Function<PeerId, Read> request) {
    var calls = new HashMap<PeerId, CompletableFuture<Answer<Digest>>>();
    ask(peers, digestService, request)
        .forEach(
            (peer, call) ->
                calls.put(peer, call.thenApply(it -> new Answer<>(it, pins.get(peer).isCopy()))));
    return calls;
  }

  /** Leaves unreachable nodes out, so that a dead one does not delay each span. */
  private <Q, R> Map<PeerId, CompletableFuture<R>> ask(
      Collection<PeerId> peers, TypedService<Q, R> service, Function<PeerId, Q> request) {
    var calls = new HashMap<PeerId, CompletableFuture<R>>();
    for (var peer : peers) {
      placement
          .nodeOf(peer)
          .filter(address -> node.uidOf(address).isPresent())
          .map(address -> service.call(Optional.of(address), request.apply(peer), TIMEOUT))
          .ifPresent(call -> calls.put(peer, call));
    }
    return calls;
  }

  /** The replies that arrive within {@link #GRACE}. The other calls go on. */
  private static <R> Map<PeerId, R> awaitBriefly(Map<PeerId, CompletableFuture<R>> calls) {
    var limited = new HashMap<>(calls);
    limited.replaceAll(
        (peer, call) -> call.copy().orTimeout(GRACE.toMillis(), TimeUnit.MILLISECONDS));
    return await(limited, some -> false);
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

  private Optional<Digest> digestUnlessLagging(
      PinnedView view, long batch, Bytes from, int maxBytes) {
    return digest(view, batch, from, maxBytes)
        .thenApply(Optional::of)
        .exceptionally(lagging -> Optional.empty())
        .join();
  }

  private CompletableFuture<Digest> digest(PinnedView view, long batch, Bytes from, int maxBytes) {
    return view.whenStored(batch)
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .thenApplyAsync(stored -> view.digest(batch, from, maxBytes), readers);
  }

  // The requests of other nodes.

  private CompletionStage<Pinned> onPin(Pin request) {
    // The store still has the view of a peer that has stopped, but it would reach no later batch.
    if (PeerRegistry.get(system).find(request.group(), request.peer()).isEmpty()) {
      throw new IllegalStateException("The peer does not run on this node.");
    }
    return CompletableFuture.supplyAsync(
        () -> {
          var view = store.pinAndRecord(request.group(), request.peer());
          return new Pinned(
              views.hold(view), view.group().value(), view.lastBatch(), view.isCopy());
        },
        readers);
  }

  private CompletionStage<Digest> onRead(Read request) {
    return digest(views.use(request.view()), request.batch(), request.from(), request.maxBytes())
        .whenCompleteAsync((digest, failure) -> views.release(request.view()), readers);
  }
}
