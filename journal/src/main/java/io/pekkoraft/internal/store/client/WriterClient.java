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
 * An actor that sends this node's requests to the writer of one event group (a Raft group that
 * stores a share of the entities). The writer is the actor that serves the group's requests on the
 * leader's node.
 *
 * <p>Requests wait in one {@link CallQueue} for each {@link Workload}, and are sent in
 * <em>lists</em> of one or more requests. {@link RequestRetrier} finds the leader and delivers each
 * list, as it does for the commands of an ordinary Raft group (thesis §6.2). If a request of a list
 * fails with an error that allows a retry, the request is sent again, in the same list or a later
 * one, until it times out.
 */
public final class WriterClient extends AbstractBehavior<WriterClient.Message> {
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The lowest transfer rate that is assumed for a large request. The timeout of an attempt is
   * extended by one second for each multiple of this number of bytes.
   */
  private static final int MIN_BYTES_PER_SECOND = 1 << 20;

  private final TimerScheduler<Message> timers;
  private final ClientSetup setup;
  private final EventTransport transport;
  private final RequestRetrier retrier;
  private final Map<Workload, CallQueue> queues;

  private boolean isFlushQueued;
  private long expiryCheckedAt;

  /**
   * A message to a {@link WriterClient}. Other classes send only {@link StoreRequest}s. The client
   * sends the remaining messages to itself.
   */
  public sealed interface Message extends DeadLetterSuppression
      permits StoreRequest, Answered, Due {}

  private record Answered(PeerReply reply) implements Message {}

  private enum Due implements Message {
    /**
     * Makes the client send the queued requests. This message is enqueued behind the requests that
     * are already in the mailbox, so that those requests can share a list.
     */
    FLUSH,
    /**
     * The timer message that triggers retries and checks for timeouts. It is scheduled on demand,
     * so it does not keep firing in an idle client.
     */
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
   * Returns the behavior of the client for one event group.
   *
   * @param setup the setup of the {@link RequestRetrier}. The transport in this setup is used to
   *     find the leader, whereas {@code transport} delivers the lists
   * @param groups the number of event groups. This node has one client for each group, and the
   *     clients share the node's limits on requests in flight
   */
  public static Behavior<Message> create(ClientSetup setup, EventTransport transport, int groups) {
    Behavior<Message> started =
        Behaviors.setup(context ->
            Behaviors.withTimers(
                timers -> new WriterClient(context, timers, setup, transport, groups)));
    // Resume after an exception. If the exception has dropped a request, its caller does not wait
    // forever, because the EventRouter, which passes the requests to this actor, has its own
    // timeout.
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

  /**
   * Presents a list of requests to the {@link RequestRetrier} as a single request. Each attempt
   * contains only the requests that earlier attempts have not completed.
   */
  private final class RequestList implements PendingRequest.Callback<Done> {
    private final CallQueue queue;
    private final List<StoreRequest<?>> calls;

    /**
     * The most recent attempt that was sent, or null before the first attempt. The retrier starts
     * no other attempt until this attempt has completed.
     */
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

    /**
     * Called when the deadline of the list has passed. The current attempt may still be pending,
     * because its own timeout can fire slightly later. This method therefore gives the attempt's
     * unanswered requests an unknown outcome, and then fails the expired requests.
     */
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
