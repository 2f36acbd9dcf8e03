package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.group.client.LeaderCache;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes the requests of a node to the leader of one group. While the leader is unknown, one request
 * searches for it, and the others wait in their order of arrival. Requests with the same key keep
 * that order across elections, because they are in flight on only one {@link RequestStream} at a
 * time.
 *
 * <p>A subclass transmits the requests, and decides which are repeated. Not thread-safe.
 */
public abstract class LeaderChannel<R extends LeaderChannel.Request> {
  private static final Duration TICK = Duration.ofMillis(20);
  private static final Duration SEARCH_BACKOFF = Duration.ofMillis(10);

  /** After this time, the request that opens a stream may be lost, and the next opens another. */
  private static final Duration PROBE_TIMEOUT = Duration.ofMillis(500);

  /** A search for expired requests reads the whole queue, so a long queue has one less often. */
  private static final int SEARCHED_PER_TICK = 256;

  private static final int MAX_TICKS_PER_SEARCH = 25;

  private final PeerLinks links;
  private final LongSupplier nanoTime;
  private final BiConsumer<Duration, Runnable> timer;
  private final LeaderCache leader;

  /** By arrival number. */
  private final TreeMap<Long, R> waiting = new TreeMap<>();

  private final Map<String, TreeMap<Long, R>> waitingByKey = new HashMap<>();
  private final Map<String, InFlight> inFlightByKey = new HashMap<>();

  /** The stream that is open or being opened. Present whenever the leader is known. */
  private OptionalLong streamId = OptionalLong.empty();

  private long nextStreamId = ThreadLocalRandom.current().nextLong();
  private boolean isWaitingForCapacity;
  private boolean isTickScheduled;
  private int ticksSinceSearch;

  public interface Request {
    /** Unique in a channel. A repeated request keeps it, and so its place in the queue. */
    long arrivalNumber();

    String orderKey();
  }

  protected enum SendResult {
    /** The request was sent or has ended. */
    DONE,
    /** The request waits for earlier ones with its key; other keys go on. */
    WAIT_FOR_EARLIER,
    WAIT_FOR_LEADER,
    WAIT_FOR_CAPACITY
  }

  protected record Attempt<R>(PeerId peer, RequestStream stream, R request) {}

  private record InFlight(long streamId, int count) {}

  /**
   * @param timer runs a task after a delay, on the thread that owns this channel
   */
  protected LeaderChannel(
      int group, PeerLinks links, LongSupplier nanoTime, BiConsumer<Duration, Runnable> timer) {
    this.links = links;
    this.nanoTime = nanoTime;
    this.timer = timer;
    this.leader = new LeaderCache(() -> links.peers(group), SEARCH_BACKOFF.toNanos());
  }

  protected abstract boolean hasCapacity(PeerId peer);

  /** Sends a request once, or returns false. A later task must call {@link #finished} for it. */
  protected abstract boolean transmit(Attempt<R> attempt);

  /** Fails a request that must not be sent any more, and returns whether it did. */
  protected abstract boolean failIfExpired(R request);

  /** Fails a request for which the queue has no room, and returns whether it did. */
  protected boolean refuseToQueue(R request, boolean waitsForLeader) {
    return false;
  }

  protected void dequeued() {}

  protected boolean hasLeader() {
    return leader.known().isPresent();
  }

  protected final boolean hasInFlight(String key) {
    return inFlightByKey.containsKey(key);
  }

  /**
   * Sends or queues a request. With a leader and capacity, it may bypass the queue, since each
   * request there then waits only for its own key.
   */
  public final void submit(R request) {
    var result = isWaitingForCapacity ? SendResult.WAIT_FOR_CAPACITY : SendResult.WAIT_FOR_LEADER;
    if (waiting.isEmpty() || hasLeader() && !isWaitingForCapacity) {
      result = sendOrFail(request);
    }
    if (result != SendResult.DONE) {
      enqueue(request, result);
    }
  }

  private SendResult sendOrFail(R request) {
    var result = failIfExpired(request) ? SendResult.DONE : send(request);
    isWaitingForCapacity |= result == SendResult.WAIT_FOR_CAPACITY;
    return result;
  }

  /** Sends a request to the peer that probably leads, unless it has to wait. */
  protected SendResult send(R request) {
    return send(request, nanoTime.getAsLong());
  }

  private SendResult send(R request, long now) {
    var stream =
        leader.known().isPresent()
            ? new RequestStream(streamId.orElseThrow(), false)
            : new RequestStream(nextStreamId, true);
    var key = request.orderKey();
    var earlier = inFlightByKey.get(key);
    if (earlier != null && earlier.streamId() != stream.id()) {
      return SendResult.WAIT_FOR_EARLIER;
    }
    var peer = leader.peerToAsk(now).orElse(null);
    if (peer == null) {
      return SendResult.WAIT_FOR_LEADER; // A probe is unanswered, or not due yet.
    }
    if (!links.isReachable(peer)) {
      leader.markSilent(peer, now);
      return send(request, now);
    }
    if (!hasCapacity(peer)) {
      return SendResult.WAIT_FOR_CAPACITY;
    }
    if (!transmit(new Attempt<>(peer, stream, request))) {
      if (failIfExpired(request)) {
        return SendResult.DONE;
      }
      leader.mayHaveSteppedDown(peer, now); // Otherwise later requests would overtake this one.
      return SendResult.WAIT_FOR_LEADER;
    }
    inFlightByKey.put(key, new InFlight(stream.id(), earlier == null ? 1 : earlier.count() + 1));
    leader.requestSent(now, PROBE_TIMEOUT);
    if (stream.isFirst()) {
      streamId = OptionalLong.of(nextStreamId++);
    }
    return SendResult.DONE;
  }

  /**
   * Records the end of an attempt, and sends the requests that have waited for it.
   *
   * @param failure null after a success. A {@link TimeoutException} may be due to the request, so
   *     it casts no doubt on a known leader
   * @param repeats whether to send the request again
   */
  protected final void finished(Attempt<R> attempt, @Nullable Throwable failure, boolean repeats) {
    var key = attempt.request().orderKey();
    inFlightByKey.computeIfPresent(
        key,
        (same, sent) -> sent.count() == 1 ? null : new InFlight(sent.streamId(), sent.count() - 1));
    var mayHaveNewLeader = learnLeader(attempt.peer(), attempt.stream(), failure);
    if (repeats) {
      enqueue(attempt.request(), SendResult.WAIT_FOR_LEADER);
    }
    if (mayHaveNewLeader || isWaitingForCapacity) {
      sendWaiting();
    } else {
      sendWaiting(key);
    }
  }

  /** Only the current stream tells which peer leads. Returns whether that may have changed. */
  private boolean learnLeader(PeerId peer, RequestStream stream, @Nullable Throwable failure) {
    if (failure == null && stream.isFirst() && !hasLeader()) {
      // A slow probe counts too. Its stream has had no other request, so it can be continued.
      streamId = OptionalLong.of(stream.id());
    }
    if (!streamId.equals(OptionalLong.of(stream.id()))) {
      return false;
    }
    if (failure instanceof NotLeader notLeader) {
      streamId = OptionalLong.empty();
      leader.doesNotLead(peer, notLeader.leader(), nanoTime.getAsLong());
      return true;
    } else if (failure instanceof OutcomeUnknown) {
      leader.markSilent(peer, nanoTime.getAsLong());
      return true;
    } else if (failure instanceof Overloaded || failure instanceof TimeoutException) {
      return leader.markOverloaded(peer, nanoTime.getAsLong());
    }
    return leader.markLeader(peer);
  }

  /** Closes the stream after an election. The search begins at the new leader, if it is known. */
  public final void leaderChanged(Optional<PeerId> newLeader) {
    streamId = OptionalLong.empty();
    leader.leaderChanged(newLeader, nanoTime.getAsLong());
    sendWaiting();
  }

  /** Sends waiting requests in their order, until one waits for a leader or for capacity. */
  public final void sendWaiting() {
    isWaitingForCapacity = false;
    for (var next = waiting.firstEntry(); next != null; next = waiting.higherEntry(next.getKey())) {
      var result = sendOrFail(next.getValue());
      if (result == SendResult.DONE) {
        dequeue(next.getValue());
      } else if (result != SendResult.WAIT_FOR_EARLIER) {
        return;
      }
    }
  }

  /** Sends the waiting requests of one key, without reading the others, which may be thousands. */
  public final void sendWaiting(String key) {
    var queue = waitingByKey.get(key);
    while (queue != null && !queue.isEmpty()) {
      var first = queue.firstEntry().getValue();
      if (sendOrFail(first) != SendResult.DONE) {
        return;
      }
      dequeue(first);
    }
  }

  private void enqueue(R request, SendResult reason) {
    if (refuseToQueue(request, reason == SendResult.WAIT_FOR_LEADER || !hasLeader())) {
      return;
    }
    waiting.put(request.arrivalNumber(), request);
    waitingByKey
        .computeIfAbsent(request.orderKey(), key -> new TreeMap<>())
        .put(request.arrivalNumber(), request);
    scheduleTick();
  }

  private void dequeue(R request) {
    waiting.remove(request.arrivalNumber());
    var queue = waitingByKey.get(request.orderKey());
    if (queue != null && queue.remove(request.arrivalNumber()) != null && queue.isEmpty()) {
      waitingByKey.remove(request.orderKey());
    }
    dequeued();
  }

  private void scheduleTick() {
    if (!isTickScheduled && !waiting.isEmpty()) {
      isTickScheduled = true;
      timer.accept(TICK, this::tick);
    }
  }

  /** Runs every {@link #TICK} while requests wait. */
  protected void tick() {
    isTickScheduled = false;
    if (++ticksSinceSearch >= Math.min(waiting.size() / SEARCHED_PER_TICK, MAX_TICKS_PER_SEARCH)) {
      ticksSinceSearch = 0;
      waiting.values().stream().filter(this::failIfExpired).toList().forEach(this::dequeue);
    }
    sendWaiting();
    scheduleTick();
  }
}
