package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Insertion;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.writer.WriterHost;
import io.pekkoraft.internal.group.client.LeaderCache;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Finds the leader of one group, and sends requests to it until they succeed or time out. */
public final class GroupRequests {
  /** Charged for the reply to a load. This throttles entities that recover at the same time. */
  private static final int ASSUMED_LOAD_BYTES = 64 << 10;

  private static final int MAX_IN_FLIGHT = 512;
  private static final int MAX_BYTES_IN_FLIGHT = 1 << 20;
  private static final Duration BACKOFF = Duration.ofMillis(20);
  private static final Duration PROBE_TIMEOUT = Duration.ofMillis(500);
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

  private final int group;
  private final EventTransport transport;
  private final WriterHost host;
  private final LongSupplier nanoTime;
  private final LeaderCache leader;
  private final Deque<Call<?>> waiting = new ArrayDeque<>();
  private int inFlight;
  private long bytesInFlight;
  private boolean isTickScheduled;

  /** Set by an overloaded leader; the next tick ends the pause. */
  private boolean isPaused;

  private final class Call<R> {
    final EventRequest<R> request;
    final Duration timeout;
    final BiConsumer<@Nullable R, @Nullable Throwable> callback;
    final long start = nanoTime.getAsLong();
    boolean mayHaveTakenEffect;
    @Nullable Throwable lastFailure;

    Call(
        EventRequest<R> request,
        Duration timeout,
        BiConsumer<@Nullable R, @Nullable Throwable> callback) {
      this.request = request;
      this.timeout = timeout;
      this.callback = callback;
    }

    long nanosLeft(long now) {
      return timeout.toNanos() - (now - start);
    }

    long bytes() {
      if (request instanceof Replay
          || request instanceof LoadSnapshot
          || request instanceof LoadState) {
        return ASSUMED_LOAD_BYTES;
      }
      return request instanceof Insertion insertion ? insertion.payloadBytes() : 0;
    }

    boolean failIfExpired(long now) {
      if (nanosLeft(now) > 0) {
        return false;
      }
      var message =
          "Group "
              + group
              + " of the event store has not served a request within "
              + SettingsReader.text(timeout)
              + ". Check that a quorum of its replicas is running."
              + (lastFailure == null ? "" : " The last error was: " + lastFailure.getMessage());
      callback.accept(
          null,
          mayHaveTakenEffect
              ? new OutcomeUnknown(message)
              : lastFailure instanceof Overloaded
                  ? new Overloaded(message)
                  : new NotLeader(message, Optional.empty()));
      return true;
    }
  }

  public GroupRequests(
      int group, EventTransport transport, WriterHost host, LongSupplier nanoTime) {
    this.group = group;
    this.transport = transport;
    this.host = host;
    this.nanoTime = nanoTime;
    this.leader = new LeaderCache(() -> transport.peers(group), BACKOFF.toNanos());
  }

  /** See {@link EventClient#ask}. Thread-safe. */
  public <R> void ask(
      EventRequest<R> request,
      Duration timeout,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var call = new Call<>(request, timeout, callback);
    host.execute(
        () -> {
          waiting.add(call);
          sendWaiting();
        });
  }

  private void sendWaiting() {
    var now = nanoTime.getAsLong();
    while (!waiting.isEmpty()
        && !isPaused
        && inFlight < MAX_IN_FLIGHT
        && bytesInFlight < MAX_BYTES_IN_FLIGHT) {
      var peer = leader.peerToAsk(now);
      if (peer.isEmpty()) {
        break;
      }
      var call = waiting.remove();
      if (!call.failIfExpired(now)) {
        send(call, peer.get(), now);
      }
    }
    if (!waiting.isEmpty() && !isTickScheduled) {
      isTickScheduled = true;
      host.schedule(BACKOFF, this::tick);
    }
  }

  private void tick() {
    isTickScheduled = false;
    isPaused = false;
    var now = nanoTime.getAsLong();
    waiting.removeIf(call -> call.failIfExpired(now));
    sendWaiting();
  }

  private <R> void send(Call<R> call, PeerId peer, long now) {
    leader.requestSent(now, PROBE_TIMEOUT);
    // A probe must be answered at once, and idle readers must not fill the window.
    var request = leader.known().isEmpty() ? call.request.withoutWaiting() : call.request;
    var slots = request.waits() ? 0 : 1;
    inFlight += slots;
    bytesInFlight += call.bytes();
    var timeout = Duration.ofNanos(Math.min(call.nanosLeft(now), ATTEMPT_TIMEOUT.toNanos()));
    transport.send(
        peer,
        request,
        timeout,
        host.<R>asTask(
            (result, failure) -> {
              inFlight -= slots;
              bytesInFlight -= call.bytes();
              onReply(call, peer, result, failure);
              sendWaiting();
            }));
  }

  private <R> void onReply(
      Call<R> call, PeerId peer, @Nullable R result, @Nullable Throwable failure) {
    var now = nanoTime.getAsLong();
    if (failure instanceof NotLeader notLeader) {
      leader.doesNotLead(peer, notLeader.leader(), now);
    } else if (failure instanceof Overloaded) {
      isPaused = !leader.markOverloaded(peer, now);
    } else if (failure instanceof OutcomeUnknown) {
      call.mayHaveTakenEffect = true;
      leader.markSilent(peer, now);
    } else {
      leader.markLeader(peer);
      call.callback.accept(result, failure);
      return;
    }
    call.lastFailure = failure;
    waiting.addFirst(call);
  }
}
