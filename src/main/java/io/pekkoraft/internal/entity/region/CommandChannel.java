package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.entity.region.CommandDelivery.DeliveryState;
import io.pekkoraft.internal.group.client.LeaderCache;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Takes the commands of a node to the leader of one group, on this node or another. While the
 * {@link LeaderCache} knows no leader, one command searches for it, and the others wait. Not
 * thread-safe.
 *
 * <ul>
 *   <li>A command is repeated only after {@link NotLeader}, so it never runs twice.
 *   <li>The commands to an entity keep their order across elections: they are in flight on only one
 *       {@link CommandStream} at a time, and a refused one returns to its place in the queue.
 *   <li>The same holds across a regrouping, because all channels of a node share the numbers of the
 *       commands and the record of those in flight. A replaced channel only passes its commands on.
 * </ul>
 */
final class CommandChannel {

  /** For a node: the default {@code buffer-size} of Pekko Cluster Sharding. */
  private static final int MAX_WAITING = 100_000;

  /** From a node to others. It leaves room for other requests, and for other senders there. */
  private static final int MAX_IN_FLIGHT = 8192;

  private static final Duration TICK = Duration.ofMillis(20);
  private static final Duration SEARCH_BACKOFF = Duration.ofMillis(10);

  /** After this time, the command that opens a stream may be lost, and the next opens another. */
  private static final Duration PROBE_TIMEOUT = Duration.ofMillis(500);

  /** A search for expired commands reads the whole queue, so a long queue has one less often. */
  private static final int SEARCHED_PER_TICK = 256;

  private static final int MAX_TICKS_PER_SEARCH = 25;

  private final int group;
  private final LocalLeader local;
  private final Shared shared;
  private final LeaderCache leader;

  /** By the numbers of the commands. */
  private final TreeMap<Long, Numbered> waiting = new TreeMap<>();

  private final Map<String, TreeMap<Long, Numbered>> waitingByEntity = new HashMap<>();

  /** The stream that is open or being opened. Present whenever the leader is known. */
  private OptionalLong streamId = OptionalLong.empty();

  private long nextStreamId = ThreadLocalRandom.current().nextLong();
  private boolean isReplaced;
  private boolean isWaitingForCapacity;
  private boolean isTickScheduled;
  private int ticksSinceSearch;

  /** What the channels of a region have in common. */
  static final class Shared {
    boolean isStarted;

    /** The error for each further command; null while the region works. */
    @Nullable Function<CommandDelivery, Throwable> refusal;

    private final CommandRouter router;
    private final LongSupplier nanoTime;
    private final BiConsumer<Duration, Runnable> timer;
    private final Executor region;
    private final Function<String, CommandChannel> channelOf;
    private final Map<String, InFlight> inFlightByEntity = new HashMap<>();
    private long lastNumber;
    private int waiting;
    private int inFlight;

    /**
     * @param timer runs a task after a delay, in the region's actor
     * @param region runs a task in the region's actor; thread-safe
     * @param channelOf the current channel of a persistence id
     */
    Shared(
        CommandRouter router,
        LongSupplier nanoTime,
        BiConsumer<Duration, Runnable> timer,
        Executor region,
        Function<String, CommandChannel> channelOf) {
      this.router = router;
      this.nanoTime = nanoTime;
      this.timer = timer;
      this.region = region;
      this.channelOf = channelOf;
    }
  }

  /** A command with its position in the order of arrival. */
  private record Numbered(long number, CommandDelivery delivery) {
    String entity() {
      return delivery.persistenceId();
    }
  }

  private record InFlight(long streamId, int count) {}

  private enum SendResult {
    /** The command was sent or has ended. */
    DONE,
    /** The command waits for earlier ones to its entity; other entities go on. */
    WAIT_FOR_EARLIER,
    WAIT_FOR_LEADER,
    WAIT_FOR_CAPACITY
  }

  CommandChannel(int group, LocalLeader local, Shared shared) {
    this.group = group;
    this.local = local;
    this.shared = shared;
    this.leader = new LeaderCache(() -> shared.router.peers(group), SEARCH_BACKOFF.toNanos());
  }

  LocalLeader local() {
    return local;
  }

  private boolean hasLeader() {
    return local.isLedHere() || leader.known().isPresent();
  }

  private long now() {
    return shared.nanoTime.getAsLong();
  }

  /**
   * Closes the stream after the {@link LocalLeader} has learned of an election. A stream to this
   * node is open at once; the search for another leader begins at the reported one.
   */
  void leaderChanged() {
    streamId = local.isLedHere() ? OptionalLong.of(nextStreamId++) : OptionalLong.empty();
    leader.leaderChanged(local.reportedLeader(), now());
    sendWaiting();
  }

  /** Moves the waiting commands to the channels of the groups that have replaced this one. */
  void replace() {
    isReplaced = true;
    for (var command : List.copyOf(waiting.values())) {
      dequeue(command);
      shared.channelOf.apply(command.entity()).enqueue(command, true);
    }
  }

  // Sending.

  /**
   * Sends or queues a command. With a leader and capacity, it may bypass the queue, since each
   * command there then waits only for its own entity.
   */
  void submit(CommandDelivery delivery) {
    var command = new Numbered(++shared.lastNumber, delivery);
    var result = isWaitingForCapacity ? SendResult.WAIT_FOR_CAPACITY : SendResult.WAIT_FOR_LEADER;
    if (waiting.isEmpty() || hasLeader() && !isWaitingForCapacity) {
      result = send(command);
    }
    if (result != SendResult.DONE) {
      enqueue(command, result == SendResult.WAIT_FOR_LEADER || !hasLeader());
    }
  }

  /** Sends a command to the peer that probably leads, unless it has expired or has to wait. */
  private SendResult send(Numbered command) {
    if (failIfExpired(command)) {
      return SendResult.DONE;
    }
    if (!shared.isStarted) {
      return SendResult.WAIT_FOR_LEADER;
    }
    var stream =
        hasLeader()
            ? new CommandStream(group, streamId.orElseThrow(), false)
            : new CommandStream(group, nextStreamId, true);
    var earlier = shared.inFlightByEntity.get(command.entity());
    if (earlier != null && earlier.streamId() != stream.id()) {
      return SendResult.WAIT_FOR_EARLIER;
    }
    if (local.isLedHere()) {
      countInFlight(command, stream);
      local.deliver(command.delivery().withListener(new LocalOutcome(command)));
      return SendResult.DONE;
    }
    return sendToOtherNode(command, stream);
  }

  private SendResult sendToOtherNode(Numbered command, CommandStream stream) {
    var now = now();
    var peer = leader.peerToAsk(now).orElse(null);
    if (peer == null) {
      return SendResult.WAIT_FOR_LEADER; // A probe is unanswered, or not due yet.
    }
    if (!shared.router.isReachable(peer)) {
      leader.markSilent(peer, now);
      return send(command); // After the last peer, the search pauses.
    }
    if (shared.inFlight >= MAX_IN_FLIGHT || !shared.router.hasCapacity(peer)) {
      isWaitingForCapacity = true;
      return SendResult.WAIT_FOR_CAPACITY;
    }
    var delivery = command.delivery();
    if (!delivery.start()) {
      return SendResult.DONE; // Its sender has just cancelled it.
    }
    var outcome = shared.router.send(peer, stream, delivery).orElse(null);
    if (outcome == null) {
      delivery.waitsFor(DeliveryState.WAITS_FOR_LEADER);
      if (failIfExpired(command)) {
        return SendResult.DONE;
      }
      leader.mayHaveSteppedDown(peer, now); // Otherwise later commands would overtake this one.
      return SendResult.WAIT_FOR_LEADER;
    }
    shared.inFlight++;
    countInFlight(command, stream);
    leader.requestSent(now, PROBE_TIMEOUT);
    if (stream.isFirst()) {
      streamId = OptionalLong.of(nextStreamId++);
    }
    outcome.whenComplete(
        (status, lost) ->
            shared.region.execute(() -> onRemoteOutcome(command, peer, stream, status, lost)));
    return SendResult.DONE;
  }

  private void countInFlight(Numbered command, CommandStream stream) {
    shared.inFlightByEntity.compute(
        command.entity(),
        (same, earlier) -> new InFlight(stream.id(), earlier == null ? 1 : earlier.count() + 1));
  }

  /** Fails a command that must not be sent any more, and returns whether it has ended. */
  private boolean failIfExpired(Numbered command) {
    var delivery = command.delivery();
    if (shared.refusal != null) {
      delivery.fail(shared.refusal.apply(delivery));
      return true;
    }
    if (delivery.isExpired()) {
      delivery.cancel().ifPresent(delivery::fail);
      return true;
    }
    return delivery.isCancelled();
  }

  // Outcomes.

  /** Runs in the group's processor. The sender does not wait for the region. */
  private final class LocalOutcome implements DeliveryListener {
    private final Numbered command;

    private LocalOutcome(Numbered command) {
      this.command = command;
    }

    @Override
    public void handled() {
      shared.region.execute(() -> attemptEnded(command, null, false));
      command.delivery().handled();
    }

    @Override
    public void failed(Throwable reason) {
      shared.region.execute(() -> attemptEnded(command, reason, false));
      if (!(reason instanceof NotLeader)) {
        command.delivery().fail(reason);
      }
    }
  }

  /**
   * @param lost null unless the other node has not answered
   */
  private void onRemoteOutcome(
      Numbered command,
      PeerId peer,
      CommandStream stream,
      StatusReply<byte[]> status,
      @Nullable Throwable lost) {
    shared.inFlight--;
    var delivery = command.delivery();
    Throwable failure = null;
    if (lost != null) {
      failure = new TimeoutException();
      delivery.fail(
          new OutcomeUnknown(
              String.format(
                  Locale.ROOT,
                  "The node of peer %s has not answered a command to entity %s, which may still"
                      + " take effect: %s",
                  peer,
                  command.entity(),
                  Causes.unwrapped(lost).getMessage())));
    } else if (status.isSuccess()) {
      delivery.listener().handledRemotely(status.getValue());
    } else {
      failure = status.getError();
      if (!(failure instanceof NotLeader)) {
        delivery.fail(failure);
      }
    }
    attemptEnded(command, failure, learnLeader(peer, stream, failure));
  }

  /**
   * Only the current stream tells which peer leads. Returns whether that may have changed.
   *
   * @param failure null after a success. A {@link TimeoutException} may be due to the command, so
   *     it casts no doubt on a known leader
   */
  private boolean learnLeader(PeerId peer, CommandStream stream, @Nullable Throwable failure) {
    if (failure == null && stream.isFirst() && !hasLeader()) {
      // A slow probe counts too. Its stream has had no other command, so it can be continued.
      streamId = OptionalLong.of(stream.id());
    }
    if (!streamId.equals(OptionalLong.of(stream.id()))) {
      return false;
    }
    if (failure instanceof NotLeader notLeader) {
      streamId = OptionalLong.empty();
      leader.doesNotLead(peer, notLeader.leader(), now());
      return true;
    } else if (failure instanceof OutcomeUnknown) {
      leader.markSilent(peer, now());
      return true;
    } else if (failure instanceof Overloaded || failure instanceof TimeoutException) {
      return leader.markOverloaded(peer, now());
    }
    return leader.markLeader(peer);
  }

  /** Queues a refused command again, and sends the commands that have waited for the attempt. */
  private void attemptEnded(
      Numbered command, @Nullable Throwable failure, boolean mayHaveNewLeader) {
    if (isReplaced) {
      shared.channelOf.apply(command.entity()).attemptEnded(command, failure, false);
      return;
    }
    shared.inFlightByEntity.computeIfPresent(
        command.entity(),
        (same, sent) -> sent.count() == 1 ? null : new InFlight(sent.streamId(), sent.count() - 1));
    if (failure instanceof NotLeader) {
      enqueue(command, /* waitsForLeader= */ true);
    }
    if (mayHaveNewLeader || isWaitingForCapacity) {
      sendWaiting();
    } else {
      sendWaiting(command.entity());
    }
  }

  // The queue.

  /** Sends waiting commands in their order, until one waits for a leader or for capacity. */
  void sendWaiting() {
    isWaitingForCapacity = false;
    for (var next = waiting.firstEntry(); next != null; next = waiting.higherEntry(next.getKey())) {
      var result = send(next.getValue());
      if (result == SendResult.DONE) {
        dequeue(next.getValue());
      } else if (result != SendResult.WAIT_FOR_EARLIER) {
        return;
      }
    }
  }

  /** Sends the commands to one entity, without reading the others, which may be thousands. */
  private void sendWaiting(String entity) {
    var queue = waitingByEntity.get(entity);
    while (queue != null && !queue.isEmpty()) {
      var first = queue.firstEntry().getValue();
      if (send(first) != SendResult.DONE) {
        return;
      }
      dequeue(first);
    }
  }

  private void enqueue(Numbered command, boolean waitsForLeader) {
    var delivery = command.delivery();
    delivery.waitsFor(
        waitsForLeader ? DeliveryState.WAITS_FOR_LEADER : DeliveryState.WAITS_FOR_EARLIER);
    if (shared.waiting >= MAX_WAITING) {
      delivery.fail(
          new Overloaded(
              String.format(
                  Locale.ROOT,
                  "The command to entity %s was not started: it would have to wait for %s, but %d"
                      + " commands already wait on this node. Send it again later.",
                  command.entity(),
                  waitsForLeader ? "a leader" : "earlier commands",
                  MAX_WAITING)));
      return;
    }
    shared.waiting++;
    waiting.put(command.number(), command);
    waitingByEntity
        .computeIfAbsent(command.entity(), entity -> new TreeMap<>())
        .put(command.number(), command);
    scheduleTick();
  }

  private void dequeue(Numbered command) {
    shared.waiting--;
    waiting.remove(command.number());
    var queue = waitingByEntity.get(command.entity());
    queue.remove(command.number());
    if (queue.isEmpty()) {
      waitingByEntity.remove(command.entity());
    }
  }

  private void scheduleTick() {
    if (!isTickScheduled && !waiting.isEmpty()) {
      isTickScheduled = true;
      shared.timer.accept(TICK, this::tick);
    }
  }

  private void tick() {
    isTickScheduled = false;
    if (++ticksSinceSearch >= Math.min(waiting.size() / SEARCHED_PER_TICK, MAX_TICKS_PER_SEARCH)) {
      ticksSinceSearch = 0;
      waiting.values().stream().filter(this::failIfExpired).toList().forEach(this::dequeue);
    }
    sendWaiting();
    scheduleTick();
  }
}
