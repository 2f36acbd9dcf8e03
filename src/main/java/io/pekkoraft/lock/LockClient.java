package io.pekkoraft.lock;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.lock.Claimant.Signal;
import io.pekkoraft.lock.LockProtocol.Report;
import io.pekkoraft.protocol.RaftClientRequest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.stream.KillSwitch;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;

/**
 * The actor that implements {@link Locks}. It spawns a {@link Claimant} for each <em>claim</em>
 * (one caller's request for a lock), and forwards to the claimants the notifications (messages to
 * subscribers) with which the Raft group announces grants.
 *
 * <p>All waiting claims share one subscription to these notifications. When the group replies that
 * a claim has to wait, the claimant normally sends this actor a {@code Waits} message with the log
 * index of that reply. The first such message starts the subscription after that index, so the
 * subscription includes the later grant of that claim. If a later message has a lower index than
 * the first one, the subscription may have missed a grant, so the sender of that message asks the
 * group again for the status of its claim. If the subscription fails, all waiting claimants ask
 * again, and the next {@code Waits} message starts a new subscription.
 */
final class LockClient extends AbstractBehavior<LockClient.Message> {
  private static final Duration RESUBSCRIBE_DELAY = Duration.ofMillis(250);

  /**
   * The subscription is canceled when no claim has reported for this long that it is waiting. A
   * waiting claim renews itself periodically so that the group does not let it expire, and reports
   * after each confirmed renewal. This value exceeds the longest interval between two renewals.
   */
  private static final Duration UNSUBSCRIBE_AFTER = Duration.ofMinutes(1);

  /**
   * The maximum time that a closing client waits for holders to release their locks, and for the
   * group to confirm the releases.
   */
  static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

  sealed interface Message extends DeadLetterSuppression {}

  record Claim(Claimant.Request request) implements Message {}

  /**
   * Withdraws all claims that are waiting for a lock, and any later claim that would have to wait.
   * Free locks can still be acquired.
   */
  record LeaveQueues() implements Message {}

  /**
   * Withdraws the waiting claims and reports the held locks as lost. The actor stops when all
   * claimants have stopped, or after {@link #CLOSE_TIMEOUT} at the latest.
   */
  record Close() implements Message {}

  private record Waits(String claim, long index) implements Message {}

  private record Granted(Report report) implements Message {}

  private record ClaimEnded(String claim) implements Message {}

  private record SubscriptionEnded(Subscription which, @Nullable Throwable cause)
      implements Message {}

  private enum Timer implements Message {
    REFRESH,
    UNSUBSCRIBE,
    STOP
  }

  private record Subscription(long after, KillSwitch killSwitch) {}

  private final TimerScheduler<Message> timers;
  private final ClaimIds ids;
  private final LockGroup group;
  private final Claimant.Environment environment;
  private final Runnable onStop;
  private final Map<String, ActorRef<Claimant.Message>> claimants = new LinkedHashMap<>();
  private @Nullable Subscription subscription;
  private long lastNumber;
  private boolean leavesQueues;
  private boolean isClosing;

  private LockClient(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      ClaimIds ids,
      LockGroup group,
      Claimant.Environment environment,
      Runnable onStop) {
    super(context);
    this.timers = timers;
    this.ids = ids;
    this.group = group;
    this.environment = environment;
    this.onStop = onStop;
  }

  /**
   * Creates the actor.
   *
   * @param client the actor of the {@code RaftClient} that sends the commands. It is closed when
   *     this actor stops
   * @param environment a function that creates the shared dependencies of the claimants, given
   *     their {@link CommandSender}
   * @param onStop a callback that runs on the actor's thread when the actor stops. It must not
   *     block
   */
  static Behavior<Message> create(
      ClaimIds ids,
      LockGroup group,
      ActorRef<RaftClientRequest> client,
      Function<ActorRef<CommandSender.Message>, Claimant.Environment> environment,
      Runnable onStop) {
    return Behaviors.setup(context -> {
      var sender =
          context.spawn(
              CommandSender.create(client, group.clock()),
              "sender",
              DispatcherSelector.sameAsParent());
      return Behaviors.withTimers(
          timers -> new LockClient(context, timers, ids, group, environment.apply(sender), onStop));
    });
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Claim.class, claim -> onClaim(claim.request()))
        .onMessage(Waits.class, this::onWaits)
        .onMessage(
            Granted.class,
            granted -> tell(granted.report().claim(), new Claimant.Notified(granted.report())))
        .onMessage(ClaimEnded.class, this::onClaimEnded)
        .onMessage(SubscriptionEnded.class, this::onSubscriptionEnded)
        .onMessageEquals(Timer.REFRESH, () -> tellAll(Signal.REFRESH))
        .onMessageEquals(Timer.UNSUBSCRIBE, this::unsubscribe)
        .onMessageEquals(Timer.STOP, Behaviors::stopped)
        .onMessage(LeaveQueues.class, leave -> onLeaveQueues())
        .onMessage(Close.class, close -> onClose())
        .onSignal(PostStop.class, signal -> onPostStop())
        .build();
  }

  private Behavior<Message> onClaim(Claimant.Request request) {
    if (isClosing) {
      var closed = new LockException(LockException.Reason.CLOSED, request.lock());
      environment.callbacks().execute(() -> request.result().completeExceptionally(closed));
      return this;
    }
    var self = getContext().getSelf();
    var number = ++lastNumber;
    var id = ids.idOf(number);
    var claim = ClaimIds.nameOf(id);
    var claimant =
        getContext()
            .spawn(
                Claimant.create(
                    environment, id, request, index -> self.tell(new Waits(claim, index))),
                "claim-" + number,
                DispatcherSelector.sameAsParent());
    getContext().watchWith(claimant, new ClaimEnded(claim));
    claimants.put(claim, claimant);
    if (leavesQueues) {
      claimant.tell(Signal.LEAVE_QUEUE);
    }
    return this;
  }

  private Behavior<Message> onWaits(Waits waits) {
    timers.startSingleTimer(Timer.UNSUBSCRIBE, UNSUBSCRIBE_AFTER);
    if (subscription == null) {
      subscription = subscribe(waits.index());
    } else if (waits.index() < subscription.after()) {
      tell(waits.claim(), Signal.REFRESH);
    }
    return this;
  }

  private Subscription subscribe(long after) {
    var self = getContext().getSelf();
    var running =
        group
            .reports()
            .apply(LogIndex.of(after))
            .mapConcat(Notification::values)
            .filter(report -> ids.isOwn(report.claim()))
            .map(Report::withoutSecret) // A peer of release 0.4.0 publishes the whole id.
            .viaMat(KillSwitches.single(), Keep.right())
            .toMat(Sink.foreach(report -> self.tell(new Granted(report))), Keep.both())
            .run(getContext().getSystem());
    var started = new Subscription(after, running.first());
    running
        .second()
        .whenComplete((done, cause) -> self.tell(new SubscriptionEnded(started, cause)));
    return started;
  }

  private Behavior<Message> onSubscriptionEnded(SubscriptionEnded ended) {
    if (ended.which() == subscription) {
      getContext().getLog().debug("The subscription to grants has ended.", ended.cause());
      subscription = null;
      timers.startSingleTimer(Timer.REFRESH, RESUBSCRIBE_DELAY);
    }
    return this;
  }

  private Behavior<Message> unsubscribe() {
    if (subscription != null) {
      subscription.killSwitch().shutdown();
      subscription = null;
    }
    return this;
  }

  private Behavior<Message> onLeaveQueues() {
    leavesQueues = true;
    return tellAll(Signal.LEAVE_QUEUE);
  }

  private Behavior<Message> onClose() {
    if (isClosing) {
      return this;
    }
    isClosing = true;
    timers.startSingleTimer(Timer.STOP, CLOSE_TIMEOUT);
    tellAll(Signal.CLOSE);
    return stopIfClosed();
  }

  private Behavior<Message> onClaimEnded(ClaimEnded ended) {
    claimants.remove(ended.claim());
    return stopIfClosed();
  }

  private Behavior<Message> stopIfClosed() {
    return isClosing && claimants.isEmpty() ? Behaviors.stopped() : this;
  }

  private Behavior<Message> onPostStop() {
    onStop.run();
    return unsubscribe();
  }

  private Behavior<Message> tell(String claim, Claimant.Message message) {
    var claimant = claimants.get(claim);
    if (claimant != null) {
      claimant.tell(message);
    }
    return this;
  }

  private Behavior<Message> tellAll(Claimant.Message message) {
    claimants.values().forEach(claimant -> claimant.tell(message));
    return this;
  }
}
