package io.pekkoraft.bench;

import io.pekkoraft.ClientMessage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.pattern.StatusReply;

/**
 * A client that keeps a constant number of requests in flight: it sends a new one after each reply.
 * It assumes that replies arrive in the order of the requests, as a leader's replies do.
 */
final class ClosedLoop extends AbstractBehavior<StatusReply<Long>> {
  private final Consumer<ActorRef<StatusReply<Long>>> requestSender;
  private final Control control;
  private final Deque<Long> sentAt = new ArrayDeque<>();

  /** Reads the latencies of a running client, and stops it. */
  static final class Control {
    private final Recorder latencyRecorder = new Recorder(3);
    private final CompletableFuture<Done> ended = new CompletableFuture<>();
    private volatile boolean stopping;

    /** Returns the latencies since the last call, in nanoseconds, and resets the recorder. */
    Histogram takeLatencies() {
      return latencyRecorder.getIntervalHistogram();
    }

    /**
     * Makes the client stop sending requests. The result completes when all replies have arrived,
     * and fails if a request has failed.
     */
    CompletableFuture<Done> stop() {
      stopping = true;
      return ended;
    }
  }

  private ClosedLoop(
      ActorContext<StatusReply<Long>> context,
      Consumer<ActorRef<StatusReply<Long>>> requestSender,
      int inFlight,
      Control control) {
    super(context);
    this.requestSender = requestSender;
    this.control = control;
    for (var i = 0; i < inFlight; i++) {
      sendRequest();
    }
  }

  static Behavior<StatusReply<Long>> create(
      ActorRef<ClientMessage> leader,
      RequestFactory requestFactory,
      int inFlight,
      Control control) {
    return create(replyTo -> leader.tell(requestFactory.create(replyTo)), inFlight, control);
  }

  static Behavior<StatusReply<Long>> create(
      Consumer<ActorRef<StatusReply<Long>>> requestSender, int inFlight, Control control) {
    return Behaviors.setup(context -> new ClosedLoop(context, requestSender, inFlight, control));
  }

  @Override
  @SuppressWarnings("unchecked") // A class literal has no type parameters.
  public Receive<StatusReply<Long>> createReceive() {
    return newReceiveBuilder()
        .onMessage((Class<StatusReply<Long>>) (Class<?>) StatusReply.class, this::onReply)
        .build();
  }

  @FunctionalInterface
  interface RequestFactory {
    ClientMessage create(ActorRef<StatusReply<Long>> replyTo);
  }

  private void sendRequest() {
    sentAt.addLast(System.nanoTime());
    requestSender.accept(getContext().getSelf());
  }

  private Behavior<StatusReply<Long>> onReply(StatusReply<Long> reply) {
    if (!reply.isSuccess()) {
      control.ended.completeExceptionally(reply.getError());
      return Behaviors.stopped();
    }
    control.latencyRecorder.recordValue(System.nanoTime() - sentAt.removeFirst());
    if (!control.stopping) {
      sendRequest();
    } else if (sentAt.isEmpty()) {
      control.ended.complete(Done.done());
      return Behaviors.stopped();
    }
    return this;
  }
}
