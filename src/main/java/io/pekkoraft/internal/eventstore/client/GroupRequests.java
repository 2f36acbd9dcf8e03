package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Insertion;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Recover;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.routing.LeaderChannel;
import io.pekkoraft.internal.eventstore.writer.WriterHost;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The channel for requests to the writer of one group. They have no order, and are repeated until
 * they succeed or time out.
 */
public final class GroupRequests extends LeaderChannel<GroupRequests.Call<?>> {
  /** Charged for the reply to a load. This throttles entities that recover at the same time. */
  private static final int ASSUMED_LOAD_BYTES = 64 << 10;

  private static final int MAX_IN_FLIGHT = 512;
  private static final int MAX_BYTES_IN_FLIGHT = 1 << 20;
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

  /** An attempt gets a further second for this many bytes. */
  private static final int MIN_BYTES_PER_SECOND = 1 << 20;

  private final int group;
  private final EventTransport transport;
  private final WriterHost host;
  private final LongSupplier nanoTime;
  private long arrivals;
  private int inFlight;
  private long bytesInFlight;

  /** Set by an overloaded leader; the next tick ends the pause. */
  private boolean isPaused;

  final class Call<R> implements LeaderChannel.Request {
    final EventRequest<R> request;
    final Duration timeout;
    final BiConsumer<@Nullable R, @Nullable Throwable> callback;
    final long start = nanoTime.getAsLong();
    long arrivalNumber;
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

    @Override
    public long arrivalNumber() {
      return arrivalNumber;
    }

    @Override
    public @Nullable String orderKey() {
      return null;
    }

    long nanosLeft(long now) {
      return timeout.toNanos() - (now - start);
    }

    long bytes() {
      if (request instanceof Replay
          || request instanceof Recover
          || request instanceof LoadSnapshot
          || request instanceof LoadState) {
        return ASSUMED_LOAD_BYTES;
      }
      return request instanceof Insertion insertion ? insertion.payloadBytes() : 0;
    }

    /** The writer refuses an evicted node without looking for its earlier attempts. */
    void complete(@Nullable R result, @Nullable Throwable failure) {
      if (mayHaveTakenEffect
          && failure instanceof CommandRefused refused
          && refused.reason() == CommandRefused.Reason.EVICTED) {
        callback.accept(
            null,
            new OutcomeUnknown(
                "An earlier attempt may have taken effect. " + refused.getMessage()));
      } else {
        callback.accept(result, failure);
      }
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
    super(group, transport, nanoTime, host::schedule);
    this.group = group;
    this.transport = transport;
    this.host = host;
    this.nanoTime = nanoTime;
  }

  /** See {@link EventClient#ask}. Thread-safe. */
  public <R> void ask(
      EventRequest<R> request,
      Duration timeout,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var call = new Call<>(request, timeout, callback);
    host.execute(
        () -> {
          call.arrivalNumber = ++arrivals;
          submit(call);
        });
  }

  @Override
  protected boolean hasCapacity(PeerId peer) {
    return !isPaused && inFlight < MAX_IN_FLIGHT && bytesInFlight < MAX_BYTES_IN_FLIGHT;
  }

  @Override
  protected boolean failIfExpired(Call<?> call) {
    return call.failIfExpired(nanoTime.getAsLong());
  }

  @Override
  protected void tick() {
    isPaused = false;
    super.tick();
  }

  @Override
  protected boolean transmit(Attempt<Call<?>> attempt) {
    return transmit(attempt, attempt.request());
  }

  private <R> boolean transmit(Attempt<Call<?>> attempt, Call<R> call) {
    var nanosLeft = call.nanosLeft(nanoTime.getAsLong());
    if (nanosLeft <= 0) {
      return false;
    }
    // A probe must be answered at once, and idle readers must not fill the window.
    var request = attempt.stream().isFirst() ? call.request.withoutWaiting() : call.request;
    var slots = request.waits() ? 0 : 1;
    inFlight += slots;
    bytesInFlight += call.bytes();
    transport.send(
        attempt.peer(),
        request,
        Duration.ofNanos(
            Math.min(
                nanosLeft,
                ATTEMPT_TIMEOUT.plusSeconds(call.bytes() / MIN_BYTES_PER_SECOND).toNanos())),
        host.<R>asTask(
            (result, failure) -> {
              inFlight -= slots;
              bytesInFlight -= call.bytes();
              isPaused |= failure instanceof Overloaded && hasLeader();
              call.mayHaveTakenEffect |= failure instanceof OutcomeUnknown;
              call.lastFailure = failure;
              var repeats =
                  failure instanceof NotLeader
                      || failure instanceof Overloaded
                      || failure instanceof OutcomeUnknown;
              if (!repeats) {
                call.complete(result, failure);
              }
              finished(attempt, failure, repeats);
            }));
    return true;
  }
}
