package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.RaftException.SubscriptionFailed.Reason;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.raft.protocol.KeyPage;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
import io.pekkoraft.internal.core.raft.protocol.OpenSubscription;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import io.pekkoraft.protocol.ClientMessage.PollKeys;
import io.pekkoraft.protocol.ClientMessage.PollNotifications;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.pattern.StatusReply;

/**
 * Runs one subscription to the notifications of a group, normally on behalf of a {@code
 * NotificationSource}. A notification contains the values that the state machine published while it
 * applied one command.
 *
 * <p>The position of a subscription consists only of the group's id and a log index, so it does not
 * depend on a particular peer. When the polled peer fails, the actor therefore continues with
 * another peer.
 *
 * <p>The actor first opens the subscription by sending the query {@link OpenSubscription}, which
 * returns the group's id and a log index. After that, each {@link Message#FETCH} makes the actor
 * poll until it receives a page that contains notifications. The actor waits for one reply at a
 * time.
 */
public final class SubscriberActor extends AbstractBehavior<Object> {
  /**
   * How long the search for a peer that still has the requested values (a {@link GapSearch}) may
   * continue after every peer has been asked. The search continues because a peer that has not
   * answered may be restarting.
   */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(5);

  private static final Duration MAX_BACKOFF = Duration.ofMillis(500);
  private static final InternalLimits.Backoff BACKOFF =
      new InternalLimits.Backoff(InternalLimits.RETRY_BACKOFF, MAX_BACKOFF);

  private final TimerScheduler<Object> timers;
  private final ClientSetup setup;
  private final SubscriptionStart start;
  private final Listener listener;
  private final PeerChoice choice;
  private final LeaderHints hints;
  private final boolean isTimeManual;

  /**
   * The search for a peer that can continue the subscription. The search starts when a peer reports
   * that it cannot deliver the requested values, and normally ends when the subscription makes
   * progress again.
   */
  private Optional<GapSearch> search = Optional.empty();

  /** The id of the group, or {@link GroupId#NONE} until the subscription is open. */
  private GroupId groupId = GroupId.NONE;

  /**
   * The log index up to which all notifications of this subscription have been passed to the
   * listener.
   */
  private LogIndex position = LogIndex.ZERO;

  /**
   * For how many rounds of {@link InternalLimits#POLL_WAIT} the next poll for some keys may wait.
   * The number grows while those keys are idle, because each poll costs the peer some time.
   */
  private int rounds = 1;

  private boolean hasDemand;
  private long attempt;

  /**
   * How many times the actor has found no peer that it could ask, since a peer last served the
   * subscription. The backoff grows with this number.
   */
  private int failures;

  private Optional<RaftException> failure = Optional.empty();

  /**
   * Receives the notifications and the lifecycle events of a subscription. The methods are called
   * on the actor's thread.
   */
  public interface Listener {
    /**
     * Called when the subscription is open. The subscription will deliver the notifications after
     * the log index {@code after}.
     */
    void opened(LogIndex after);

    /**
     * Called with the answer to one {@link Message#FETCH}. The list contains at least one
     * notification.
     */
    void received(List<SerializedNotification> notifications);

    /**
     * Called when the actor has stopped.
     *
     * @param failure the reason why the subscription failed, or empty if the actor stopped for
     *     another reason, such as a cancellation or the termination of the actor system
     */
    void ended(Optional<RaftException> failure);
  }

  public enum Message {
    /**
     * Requests the next page of notifications. The message must not be sent again until the
     * listener has received that page.
     */
    FETCH,
    CANCEL
  }

  private enum Timer {
    RETRY,
    /**
     * Fails the subscription, because no peer has served it in time. The limit is {@code
     * start.timeout()} for opening the subscription, and the configured timeout for notifications
     * afterward.
     */
    GIVE_UP,
    /**
     * Fails the subscription, because the {@link GapSearch} has not found a peer that can deliver
     * the requested values in time.
     */
    END_SEARCH
  }

  private record Reply(long attempt, PeerId from, StatusReply<?> reply) {}

  private record NoReply(PeerId from) {}

  private SubscriberActor(
      ActorContext<Object> context,
      TimerScheduler<Object> timers,
      ClientSetup setup,
      SubscriptionStart start,
      Listener listener,
      boolean isTimeManual) {
    super(context);
    this.timers = timers;
    this.setup = setup;
    this.start = start;
    this.listener = listener;
    this.isTimeManual = isTimeManual;
    this.hints = new LeaderHints(setup.transport());
    this.choice = new PeerChoice(setup.peers(), start.leader());
    timers.startSingleTimer(Timer.GIVE_UP, start.timeout());
    send();
  }

  /**
   * Creates the behavior of a subscriber, which immediately starts to open the subscription.
   *
   * @param isTimeManual true if a test advances the clock with Pekko's {@code ManualTime}
   */
  public static Behavior<Message> create(
      ClientSetup setup, SubscriptionStart start, Listener listener, boolean isTimeManual) {
    return Behaviors.<Object>setup(context ->
            Behaviors.withTimers(timers ->
                new SubscriberActor(context, timers, setup, start, listener, isTimeManual)))
        .narrow();
  }

  @Override
  public Receive<Object> createReceive() {
    return newReceiveBuilder()
        .onMessage(Reply.class, reply -> isAwaited(reply) ? onReply(reply) : this)
        .onMessageEquals(Message.FETCH, this::onFetch)
        .onMessageEquals(Message.CANCEL, Behaviors::stopped)
        .onMessage(NoReply.class, silent -> onSilence(silent.from()))
        .onMessageEquals(Timer.RETRY, this::send)
        .onMessageEquals(
            Timer.GIVE_UP, () -> fail(search.map(GapSearch::reason).orElseGet(this::unavailable)))
        .onMessageEquals(Timer.END_SEARCH, () -> fail(search.orElseThrow().reason()))
        .onSignal(PostStop.class, stopped -> onPostStop())
        .build();
  }

  private Behavior<Object> onFetch() {
    hasDemand = true;
    return isOpen() ? send() : this;
  }

  private boolean isOpen() {
    return !groupId.equals(GroupId.NONE);
  }

  // Sending requests.

  private Behavior<Object> send() {
    attempt++;
    var now = setup.nanoTime().getAsLong();
    for (var to = nextPeer(now); to.isPresent(); to = nextPeer(now)) {
      if (trySend(to.get())) {
        // Use the timer key RETRY for the reply timeout too, so that starting either timer cancels
        // the other.
        timers.startSingleTimer(Timer.RETRY, new NoReply(to.get()), replyTimeout());
        return this;
      }
      choice.backOff(to.get(), now, BACKOFF.delayAfterFailure(failures));
    }
    startTimeout();
    timers.startSingleTimer(Timer.RETRY, BACKOFF.delayAfterFailure(failures++));
    return this;
  }

  /** Returns the longest time for which a peer lets the request wait, plus one round. */
  private Duration replyTimeout() {
    return InternalLimits.POLL_WAIT.multipliedBy(rounds + 1);
  }

  private Optional<PeerId> nextPeer(long now) {
    var unasked = search.flatMap(GapSearch::takeUnasked);
    if (search.isPresent() && unasked.isEmpty() && !timers.isTimerActive(Timer.END_SEARCH)) {
      timers.startSingleTimer(Timer.END_SEARCH, SEARCH_TIME);
    }
    return unasked.or(() -> choice.next(now));
  }

  private boolean trySend(PeerId to) {
    if (isOpen()) {
      var id = groupId;
      var after = position;
      var leader = choice.leader();
      var keys = start.keys();
      var wait = rounds;
      return setup
          .transport()
          .<Object>ask(
              to,
              replyTo ->
                  keys.equals(Keys.all())
                      ? new PollNotifications(id, after, leader, replyTo)
                      : new PollKeys(id, keys, after, leader, wait, replyTo),
              replyTimeout(),
              onReply(to));
    }
    // When resuming after an index, open with an atLeast read, which a peer answers only once it
    // has applied that index. The read also validates the index: a peer that has caught up with the
    // leader's commit index, and still has not applied the index, rejects the read with
    // NO_SUCH_INDEX.
    var consistency =
        start.after().map(ReadConsistency::atLeast).orElseGet(ReadConsistency::linearizable);
    return setup
        .transport()
        .<IndexedResult<Long>>ask(
            to,
            replyTo -> new ReadWithIndex<>(new OpenSubscription(), consistency, replyTo),
            start.timeout(),
            onReply(to));
  }

  private <A> Consumer<StatusReply<A>> onReply(PeerId from) {
    var self = getContext().getSelf();
    var number = attempt;
    return reply -> self.tell(new Reply(number, from, reply));
  }

  // Handling replies.

  /**
   * Any attempt may open the subscription. A busy leader might answer each one later than the next
   * is sent, and would then be asked in vain until the subscription fails.
   */
  private boolean isAwaited(Reply reply) {
    return reply.attempt() == attempt || (!isOpen() && reply.reply().isSuccess());
  }

  private Behavior<Object> onReply(Reply reply) {
    attempt++;
    timers.cancel(Timer.RETRY);
    if (reply.reply().isError()) {
      return onRefusal(reply.from(), reply.reply().getError());
    }
    hints.clear();
    failures = 0;
    timers.cancel(Timer.GIVE_UP);
    var result = reply.reply().getValue();
    if (result instanceof NotificationPage page) {
      onPage(reply.from(), page);
    } else if (result instanceof KeyPage(var page, var through)) {
      onPage(reply.from(), page);
      advanceTo(through);
      var isIdle = page.notifications().isEmpty() && search.isEmpty();
      rounds = isIdle ? Math.min(rounds + 1, PollKeys.MAX_ROUNDS) : 1;
    } else {
      onOpened((IndexedResult<?>) result);
    }
    return hasDemand ? send() : this;
  }

  private void onOpened(IndexedResult<?> result) {
    groupId = GroupId.of((Long) result.result());
    position = start.after().orElse(result.index());
    listener.opened(position);
  }

  private void onPage(PeerId from, NotificationPage page) {
    choice.served(from, page.leader());
    var notifications = page.notifications();
    if (!notifications.isEmpty()) {
      advanceTo(notifications.getLast().index());
      hasDemand = false;
      listener.received(notifications);
    } else if (search.filter(it -> it.reason().reason() != Reason.VALUES_DISCARDED).isPresent()) {
      // This search started because a peer belongs to another group of the same name, for example
      // one that was restored from a backup, or because a peer cannot select keys. An empty page
      // proves that another peer can serve the subscriber, so stop the search. In contrast, an
      // empty
      // page does not stop a search for values that a peer has discarded, because the answering
      // peer
      // may simply not have applied those commands yet.
      endSearch();
    }
  }

  private void advanceTo(LogIndex index) {
    if (index.isAfter(position)) {
      position = index;
      endSearch();
    }
  }

  private void endSearch() {
    search = Optional.empty();
    timers.cancel(Timer.END_SEARCH);
  }

  private Behavior<Object> onRefusal(PeerId from, Throwable error) {
    if (error instanceof SubscriptionFailed reason) {
      return isOpen() ? onUnable(from, reason) : fail(reason);
    }
    if (error instanceof CommandRefused refused && !isOpen()) {
      return fail(
          refused.reason() == CommandRefused.Reason.NO_SUCH_INDEX ? noSuchIndex() : refused);
    }
    if (error instanceof CommandRefused refused
        && refused.reason() == CommandRefused.Reason.NOT_SERIALIZABLE
        && !start.keys().equals(Keys.all())) {
      choice.suspect(from, setup.nanoTime().getAsLong());
      return onUnable(from, keysUnsupported(from, refused));
    }
    if (error instanceof NotLeader notLeader) {
      hints.record(from, notLeader);
      choice.redirected(notLeader.leader());
      return tryAnother(from, BACKOFF.delayAfterFailure(failures));
    }
    return error instanceof OutcomeUnknown ? onSilence(from) : suspect(from);
  }

  /**
   * Handles a request that was not answered in time, normally by avoiding the peer for a while.
   *
   * <p>The exception is a local peer in a test with {@code ManualTime}. A jump of the clock makes
   * the peer's wait for new values and the subscriber's timeout expire at the same moment. The peer
   * then had no time to answer, so the request is simply repeated.
   */
  private Behavior<Object> onSilence(PeerId peer) {
    return isTimeManual && setup.transport().isLocal(peer) ? send() : suspect(peer);
  }

  private Behavior<Object> suspect(PeerId peer) {
    choice.suspect(peer, setup.nanoTime().getAsLong());
    return tryAnother(peer, BACKOFF.delayAfterFailure(failures));
  }

  /**
   * Handles a peer's reply that it cannot deliver the requested values. The subscription does not
   * fail immediately if another peer may still have the values; see {@link GapSearch}.
   */
  private Behavior<Object> onUnable(PeerId from, SubscriptionFailed reason) {
    var peers = setup.peers().get();
    search = search.or(() -> Optional.of(new GapSearch(reason, peers)));
    search.orElseThrow().markUnable(from);
    return search.orElseThrow().isHopeless(peers)
        ? fail(reason)
        : tryAnother(from, InternalLimits.POLL_WAIT);
  }

  private Behavior<Object> tryAnother(PeerId failed, Duration backoff) {
    rounds = 1;
    startTimeout();
    choice.backOff(failed, setup.nanoTime().getAsLong(), backoff);
    return send();
  }

  private void startTimeout() {
    if (!timers.isTimerActive(Timer.GIVE_UP)) {
      timers.startSingleTimer(Timer.GIVE_UP, setup.settings().notifications().timeout());
    }
  }

  // Failing and stopping.

  private SubscriptionFailed unavailable() {
    var timeout = isOpen() ? setup.settings().notifications().timeout() : start.timeout();
    return new SubscriptionFailed(
        Reason.UNAVAILABLE,
        "No peer of group "
            + setup.group()
            + " "
            + setup.peers().get()
            + " has served the subscription for "
            + SettingsReader.text(timeout)
            + ". "
            + hints
                .versionMismatch()
                .orElse("Check that a quorum of the peers is running and reachable.")
            + " Then subscribe again"
            + (isOpen() ? " after index " + position + "." : "."));
  }

  private SubscriptionFailed keysUnsupported(PeerId peer, CommandRefused refusal) {
    return new SubscriptionFailed(
        Reason.UNAVAILABLE,
        "A subscription by key needs a peer with Pekko Raft 0.5.0 or later, but peer "
            + peer
            + " of group "
            + setup.group()
            + " runs an older release. Upgrade the nodes, or subscribe without keys. Cause: "
            + refusal.getMessage());
  }

  private SubscriptionFailed noSuchIndex() {
    return new SubscriptionFailed(
        Reason.NO_SUCH_INDEX,
        "Group "
            + setup.group()
            + " has not committed index "
            + start.after().orElseThrow()
            + ". The index may come from another group, or from a deleted one of the same name."
            + " Read the state with readWithIndex, and subscribe after the index that it returns.");
  }

  private Behavior<Object> fail(RaftException reason) {
    failure = Optional.of(reason);
    return Behaviors.stopped();
  }

  private Behavior<Object> onPostStop() {
    listener.ended(failure);
    return this;
  }
}
