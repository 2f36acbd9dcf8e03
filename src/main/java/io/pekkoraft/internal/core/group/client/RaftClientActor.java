package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.client.ClientEvent.Calls;
import io.pekkoraft.internal.core.group.client.ClientEvent.PeerReply;
import io.pekkoraft.internal.core.group.client.ClientEvent.Replies;
import io.pekkoraft.internal.core.group.client.ClientEvent.TimedPropose;
import io.pekkoraft.internal.core.group.client.ClientEvent.TimedRead;
import io.pekkoraft.internal.core.group.client.ClientEvent.TimerKey;
import io.pekkoraft.protocol.RaftClientRequest;
import io.pekkoraft.protocol.RaftClientRequest.Close;
import io.pekkoraft.protocol.RaftClientRequest.Propose;
import io.pekkoraft.protocol.RaftClientRequest.Read;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.pattern.StatusReply;

/**
 * The actor behind a {@code RaftClient}, which sends commands and reads to one Raft group. Commands
 * are sent in a client session, so that the group applies a retried command at most once (thesis
 * §6.3).
 *
 * <p>The actor accepts a limited number of pending requests, passes them to {@link ClientCommands}
 * and {@link ClientReads}, and runs the timers for retries and keep-alives.
 */
public final class RaftClientActor extends AbstractBehavior<Object> {
  private static final int KEEP_ALIVES_PER_EXPIRY = 3;

  private final TimerScheduler<Object> timers;
  private final ClientSetup setup;
  private final PeerSettings.Client settings;
  private final int maxPending;
  private final RequestRetrier requests;
  private final ClientSession session;
  private final ClientReads reads;
  private final ClientCommands commands;
  private final List<ActorRef<Done>> closeWaiters = new ArrayList<>();
  private final Consumer<PeerId> onLeader;
  private Optional<PeerId> reportedLeader = Optional.empty();
  private boolean isSessionClosing;

  /**
   * The time from which the timeout of a new request is counted, in nanoseconds. The time may
   * initially be in the future, to give a starting group time to elect a leader. Once that time has
   * passed or a leader is known, each new request sets this field to the current time.
   */
  private long startDeadline;

  private RaftClientActor(
      ActorContext<Object> context,
      TimerScheduler<Object> timers,
      ClientSetup setup,
      Duration startTime,
      Consumer<PeerId> onLeader) {
    super(context);
    this.onLeader = onLeader;
    this.timers = timers;
    this.setup = setup;
    this.startDeadline = now() + startTime.toNanos();
    this.settings = setup.settings().client();
    this.maxPending = setup.settings().limits().clientMaxPending();
    var self = context.getSelf();
    var replies = new MessageBatcher<PeerReply>(batch -> self.tell(new Replies(batch)));
    this.requests = new RequestRetrier(setup, replies::tell, this::ensureTickTimer);
    this.session = new ClientSession(setup, requests);
    this.reads = new ClientReads(requests);
    this.commands = new ClientCommands(setup, requests, session, reads);
    timers.startTimerWithFixedDelay(TimerKey.KEEP_ALIVE, TimerKey.KEEP_ALIVE, keepAliveInterval());
  }

  /**
   * Creates the behavior of a client.
   *
   * @param startTime how long, counted from now, requests may wait for the group's first leader in
   *     addition to their own timeouts
   */
  public static Behavior<RaftClientRequest> create(ClientSetup setup, Duration startTime) {
    return create(setup, startTime, _ -> {});
  }

  /** Creates the behavior of a client that passes each leader that it finds to {@code onLeader}. */
  public static Behavior<RaftClientRequest> create(
      ClientSetup setup, Duration startTime, Consumer<PeerId> onLeader) {
    return Behaviors.<Object>setup(context ->
            Behaviors.withTimers(
                timers -> new RaftClientActor(context, timers, setup, startTime, onLeader)))
        .narrow();
  }

  private Duration keepAliveInterval() {
    var interval = setup.settings().sessions().expireAfter().dividedBy(KEEP_ALIVES_PER_EXPIRY);
    return interval.compareTo(InternalLimits.RETRY_BACKOFF) > 0
        ? interval
        : InternalLimits.RETRY_BACKOFF;
  }

  @Override
  public Receive<Object> createReceive() {
    return newReceiveBuilder()
        .onMessage(Replies.class, this::onReplies)
        .onMessage(Calls.class, this::onCalls)
        .onMessage(Propose.class, request -> onPropose(request, Optional.empty()))
        .onMessage(Read.class, this::onRead)
        .onMessageEquals(TimerKey.TICK, this::onTick)
        .onMessageEquals(TimerKey.KEEP_ALIVE, this::onKeepAlive)
        .onMessage(Close.class, this::onClose)
        .onSignal(PostStop.class, stop -> onPostStop())
        .build();
  }

  // Requests from the client's callers.

  private Behavior<Object> onCalls(Calls calls) {
    for (var call : calls.batch().take()) {
      if (call instanceof TimedPropose timed) {
        onPropose(timed.request(), timed.timeout());
      } else if (call instanceof TimedRead<?> timed) {
        onTimedRead(timed);
      } else {
        closeWaiters.add(((Close) call).replyTo());
      }
    }
    return closeWhenIdle();
  }

  private Behavior<Object> onPropose(Propose<?> request, Optional<Duration> timeout) {
    if (admit(request.replyTo())) {
      commands.propose(request, timeout.orElse(settings.timeout()), deadline(timeout));
    }
    return Behaviors.same();
  }

  private Behavior<Object> onRead(Read<?> request) {
    if (admit(request.replyTo())) {
      reads.read(request, settings.timeout(), deadline(Optional.empty()));
    }
    return Behaviors.same();
  }

  private void onTimedRead(TimedRead<?> request) {
    if (admit(request.replyTo())) {
      var timeout = request.timeout();
      reads.read(request, timeout.orElse(settings.timeout()), deadline(timeout));
    }
  }

  /**
   * Returns true if the client can accept another request. If the client is closing or has too many
   * pending requests, sends an error to {@code replyTo} and returns false.
   */
  private <R> boolean admit(ActorRef<StatusReply<R>> replyTo) {
    if (!closeWaiters.isEmpty()) {
      replyTo.tell(StatusReply.error(clientClosedError(setup.group())));
      return false;
    }
    if (pendingCount() - session.pendingCount() >= maxPending) {
      replyTo.tell(
          StatusReply.error(
              new Overloaded(
                  "The client of group "
                      + setup.group()
                      + " has "
                      + maxPending
                      + " pending requests, which is its limit. Send fewer at once.")));
      return false;
    }
    return true;
  }

  public static IllegalStateException clientClosedError(String group) {
    return new IllegalStateException(
        "The client of group " + group + " is closed. Create a new client.");
  }

  private Behavior<Object> onClose(Close request) {
    closeWaiters.add(request.replyTo());
    return closeWhenIdle();
  }

  /**
   * Continues closing the client, if closing was requested. Closes the session once all requests
   * have completed, and then stops the actor, even if the session could not be closed.
   */
  private Behavior<Object> closeWhenIdle() {
    if (closeWaiters.isEmpty() || pendingCount() > 0) {
      return Behaviors.same();
    }
    if (!isSessionClosing) {
      isSessionClosing = true;
      session.close();
      return closeWhenIdle();
    }
    return Behaviors.stopped(() -> closeWaiters.forEach(caller -> caller.tell(Done.done())));
  }

  // Replies from peers, and timers.

  private Behavior<Object> onReplies(Replies replies) {
    RaftDispatchers.withCallbacksTogether(() -> {
      replies.batch().take().forEach(requests::answered);
      return true;
    });
    commands.sendDue();
    if (!requests.leader().equals(reportedLeader)) {
      reportedLeader = requests.leader();
      reportedLeader.ifPresent(onLeader);
    }
    return closeWhenIdle();
  }

  private Behavior<Object> onTick() {
    // commands.tick() must run first. If a command times out while it waits for a session, its
    // error can include the reason why the request to open that session was last rejected.
    // requests.tick() may time out that request, and the reason would then be lost.
    commands.tick();
    requests.tick();
    commands.sendDue();
    if (pendingCount() == 0) {
      timers.cancel(TimerKey.TICK);
    }
    return closeWhenIdle();
  }

  private void ensureTickTimer() {
    if (!timers.isTimerActive(TimerKey.TICK)) {
      timers.startTimerWithFixedDelay(TimerKey.TICK, TimerKey.TICK, InternalLimits.RETRY_BACKOFF);
    }
  }

  private Behavior<Object> onKeepAlive() {
    if (closeWaiters.isEmpty()) {
      session.keepAlive();
    }
    return Behaviors.same();
  }

  private Behavior<Object> onPostStop() {
    commands.stop();
    requests.stop();
    return Behaviors.same();
  }

  /**
   * Returns the number of requests that have not completed, including the commands that are waiting
   * to be sent.
   */
  private int pendingCount() {
    return requests.size() + commands.waitingCount();
  }

  private long deadline(Optional<Duration> ownTimeout) {
    var now = now();
    if (requests.leader().isPresent() || now - startDeadline > 0) {
      startDeadline = now;
    }
    return ownTimeout.isPresent()
        ? now + ownTimeout.get().toNanos()
        : startDeadline + settings.timeout().toNanos();
  }

  private long now() {
    return setup.nanoTime().getAsLong();
  }
}
