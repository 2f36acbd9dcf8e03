package io.pekkoraft.internal.store.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.internal.core.common.pekko.ResumeOnFailure;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.group.client.ClientEvent.PeerReply;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.PendingRequest;
import io.pekkoraft.internal.core.group.client.RequestRetrier;
import io.pekkoraft.internal.store.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of a node to the writer of one group. The requests that travel together are a
 * <em>list</em>. {@link RequestRetrier} takes each list to the leader, as it does with the commands
 * of a plain group (thesis §6.2). The requests that a list leaves unserved join a later one, until
 * they time out.
 */
public final class WriterClient extends AbstractBehavior<WriterClient.Message> {
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

  /** An attempt gets a further second for this many bytes. */
  private static final int MIN_BYTES_PER_SECOND = 1 << 20;

  private final TimerScheduler<Message> timers;
  private final ClientSetup setup;
  private final EventTransport transport;
  private final RequestRetrier retrier;
  private final Map<Workload, CallQueue> queues;

  private boolean isFlushQueued;
  private long expiryCheckedAt;

  /** Other classes send only {@link StoreRequest}s. */
  public sealed interface Message extends DeadLetterSuppression
      permits StoreRequest, Answered, Due {}

  private record Answered(PeerReply reply) implements Message {}

  private enum Due implements Message {
    /** Queues behind the calls in the mailbox, so that they share a list. */
    FLUSH,
    /** Only while requests wait, so an idle client has no timer. */
    TICK
  }

  private WriterClient(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      ClientSetup setup,
      EventTransport transport,
      int groups) {
    super(context);
    var self = context.getSelf();
    this.timers = timers;
    this.setup = setup;
    this.transport = transport;
    this.retrier =
        new RequestRetrier(setup, reply -> self.tell(new Answered(reply)), this::tickSoon);
    this.queues = Workload.each(workload -> new CallQueue(workload, setup.group(), groups));
    this.expiryCheckedAt = now();
  }

  /**
   * @param setup its transport serves the search for the leader
   * @param groups the number of clients on this node, which share its windows
   */
  public static Behavior<Message> create(ClientSetup setup, EventTransport transport, int groups) {
    Behavior<Message> started =
        Behaviors.setup(
            context ->
                Behaviors.withTimers(
                    timers -> new WriterClient(context, timers, setup, transport, groups)));
    // A call that an exception drops still ends, by the timeout of the EventRouter.
    return ResumeOnFailure.around(Message.class, started);
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(StoreRequest.class, this::onCall)
        .onMessage(Answered.class, this::onAnswered)
        .onMessageEquals(Due.FLUSH, this::onFlush)
        .onMessageEquals(Due.TICK, this::onTick)
        .build();
  }

  private Behavior<Message> onCall(StoreRequest<?> call) {
    queues.get(call.request.workload()).add(call);
    if (!isFlushQueued) {
      isFlushQueued = true;
      getContext().getSelf().tell(Due.FLUSH);
    }
    return this;
  }

  private Behavior<Message> onFlush() {
    isFlushQueued = false;
    return sendWaiting();
  }

  private Behavior<Message> onAnswered(Answered answered) {
    retrier.answered(answered.reply());
    return sendWaiting();
  }

  private Behavior<Message> onTick() {
    queues.values().forEach(CallQueue::resume);
    retrier.tick();
    var now = now();
    if (now - expiryCheckedAt >= CallQueue.TOLERANCE.toNanos() / 2) {
      expiryCheckedAt = now;
      queues.values().forEach(queue -> queue.failExpired(now));
    }
    return sendWaiting();
  }

  private Behavior<Message> sendWaiting() {
    var now = now();
    for (var queue : queues.values()) {
      for (var calls = queue.takeList(now); !calls.isEmpty(); calls = queue.takeList(now)) {
        retrier.add(new RequestList(queue, calls).toRequest());
      }
      if (!queue.isEmpty()) {
        tickSoon();
      }
    }
    return this;
  }

  private void tickSoon() {
    if (!timers.isTimerActive(Due.TICK)) {
      timers.startSingleTimer(Due.TICK, InternalLimits.RETRY_BACKOFF);
    }
  }

  private long now() {
    return setup.nanoTime().getAsLong();
  }

  /** A list as one request of the {@link RequestRetrier}. */
  private final class RequestList implements PendingRequest.Callback<Done> {
    private final CallQueue queue;
    private final List<StoreRequest<?>> calls;

    /** The latest that was sent. The retrier makes no other until it has ended. */
    private @Nullable ListAttempt attempt;

    RequestList(CallQueue queue, List<StoreRequest<?>> calls) {
      this.queue = queue;
      this.calls = calls;
    }

    PendingRequest<Done> toRequest() {
      var deadline = calls.get(0).deadlineNanos;
      for (var call : calls) {
        deadline = call.deadlineNanos - deadline > 0 ? call.deadlineNanos : deadline;
      }
      return PendingRequest.toLeader(this::send, deadline, this);
    }

    private boolean send(PeerId to, Duration timeLeft, Consumer<StatusReply<Done>> onReply) {
      var limit =
          ATTEMPT_TIMEOUT
              .plusSeconds(calls.get(0).bytes / MIN_BYTES_PER_SECOND)
              .plusMillis(calls.get(0).request.holdMillis());
      var next = new ListAttempt(unserved(), timeLeft.compareTo(limit) < 0 ? timeLeft : limit);
      if (!transport.send(to, next)) {
        return false;
      }
      attempt = next;
      next.end().thenAccept(onReply);
      return true;
    }

    void end() {
      queue.ended(calls, unserved());
    }

    private List<StoreRequest<?>> unserved() {
      return attempt == null ? calls : attempt.unserved();
    }

    @Override
    public void succeeded(Done done) {
      end();
    }

    @Override
    public void failed(Throwable failure) {
      end();
    }

    /** The deadline may pass just before the attempt's own timeout, which then changes nothing. */
    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      if (attempt != null) {
        attempt.failRest(new RaftException.OutcomeUnknown("The leader has not answered."));
      }
      end();
      queue.failExpired(now());
    }
  }
}
