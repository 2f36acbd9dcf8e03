package io.pekkoraft.internal.core.raft.feature.notification;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.RaftException.SubscriptionFailed.Reason;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.raft.feature.repair.DataLoss;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.protocol.ClientMessage.PollNotifications;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.pattern.StatusReply;
import org.slf4j.event.Level;

/**
 * Answers subscribers' polls from the peer's {@link NotificationBuffer}, which holds the values
 * that the state machine has recently published. This feature is active in every role, so followers
 * serve subscribers too.
 *
 * <p>A poll that finds no new values normally waits until values are published or a timer expires
 * (long polling). The peer keeps no other state about a subscriber, so a subscriber that does not
 * poll uses no resources.
 */
public final class NotificationPolls implements PeerFeature {
  private static final SelfMessage EXPIRE = new SelfMessage.ExpirePolls();

  /**
   * How long the peer's status reports a lost notification as a problem. A notification is lost if
   * the state machine has applied a command, but the values that it published for that command are
   * too large or cannot be serialized.
   */
  private static final Duration LOSS_SHOWN_FOR = Duration.ofMinutes(10);

  private static final Duration LOSS_LOG_INTERVAL = Duration.ofMinutes(1);

  private final PeerContext context;
  private final PeerState state;
  private final Applier<?> applier;
  private final DataLoss dataLoss;
  private final StateTrust trust;
  private final Supplier<Optional<String>> whyNotServing;
  private final NotificationBuffer buffer;
  private final List<PollNotifications> waiting = new ArrayList<>();

  /**
   * The current leader as far as this peer knows, which may be this peer itself. Empty if no leader
   * is known.
   */
  private Optional<PeerId> leader = Optional.empty();

  /**
   * The buffer's {@code lastPublished} index at the time when the waiting polls were last checked
   * for new values.
   */
  private LogIndex announced = LogIndex.ZERO;

  /**
   * The most recent lost notification that this feature has noticed. {@link #lastLossNanos} is the
   * time at which the loss was noticed.
   */
  private Optional<NotificationBuffer.Loss> lastLoss = Optional.empty();

  private long lastLossNanos;
  private long lossLoggedNanos;

  /**
   * Creates the feature, and applies the configured size limit to the peer's notification buffer.
   *
   * @param whyNotServing may supply a reason why this peer cannot serve clients (see {@link
   *     PeerFeature#whyNotServing}). The reason is included in the {@code NotLeader} error that
   *     sends a subscriber to another peer
   */
  public NotificationPolls(
      PeerContext context,
      PeerState state,
      Applier<?> applier,
      DataLoss dataLoss,
      StateTrust trust,
      Supplier<Optional<String>> whyNotServing) {
    this.whyNotServing = whyNotServing;
    this.dataLoss = dataLoss;
    this.trust = trust;
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.buffer = applier.notifications();
    buffer.limitTo(context.settings().notifications().bufferBytes());
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(PollNotifications.class, this::onPoll);
    handlers.add(SelfMessage.ExpirePolls.class, timer -> expire());
  }

  /**
   * Admits a new subscriber, and returns the id of the group, which the subscriber includes in each
   * poll.
   *
   * @throws SubscriptionFailed if the maximum number of subscribers is already waiting for values
   */
  public GroupId open() {
    if (waiting.size() >= maxSubscribers()) {
      throw new SubscriptionFailed(Reason.TOO_MANY_SUBSCRIBERS, tooManySubscribers());
    }
    return state.groupId();
  }

  private void onPoll(PollNotifications poll) {
    if (isOfOtherLog(poll)) {
      refuse(poll, otherGroup());
    } else if (trust.mayAnswer() && buffer.lastPublished().isAfter(poll.after())) {
      answer(poll);
    } else if (!canApply()) {
      redirect(poll);
    } else if (otherLeader().isPresent() && !leader.equals(poll.leader())) {
      // Reply with an empty page (a list without notifications) that names the leader, so that the
      // subscriber can move to the leader, which normally has the next values first.
      answer(poll);
    } else if (waiting.size() >= 2L * maxSubscribers()) {
      // Allow twice as many polls as the limit in open(), because open() may admit more subscribers
      // than that limit. That method counts only the waiting polls, and misses the subscribers that
      // are between two polls.
      refuse(poll, new Overloaded(tooManySubscribers()));
    } else {
      waiting.add(poll);
      if (!context.timers().isTimerActive(EXPIRE)) {
        context.timers().startSingleTimer(EXPIRE, EXPIRE, InternalLimits.POLL_WAIT);
      }
    }
  }

  /**
   * Returns true if this peer can tell that the poll's position belongs to the log of another group
   * with the same name, for example from before a restore.
   *
   * <p>Comparing the group ids is not enough, because an application that resumes a subscription
   * supplies only a log index, and the new subscription obtains the id of the current group from
   * {@link #open}. A restored group starts far above the indexes of the former group, so an index
   * below that starting point identifies such a subscriber. Index 0 is an exception, because it
   * precedes the entries of every log.
   */
  private boolean isOfOtherLog(PollNotifications poll) {
    var after = poll.after();
    return !poll.groupId().equals(state.groupId())
        || applier.runtime().restoredAt().isAfter(after) && !after.equals(LogIndex.ZERO);
  }

  private boolean canApply() {
    return applier.failedEntry().isEmpty()
        && !dataLoss.exists()
        && !state.hasIncarnationMismatch()
        && trust.mayAnswer();
  }

  /** Answers the waiting polls if new values have been published. */
  @Override
  public void onStateChanged() {
    var lastPublished = buffer.lastPublished();
    if (lastPublished.isAfter(announced)) {
      announced = lastPublished;
      reportNewLoss();
      takeWaiting().forEach(this::onPoll);
    }
  }

  private void reportNewLoss() {
    if (buffer.lastLoss().equals(lastLoss)) {
      return;
    }
    lastLossNanos = context.nanoTime();
    if (lastLoss.isEmpty() || lastLossNanos - lossLoggedNanos >= LOSS_LOG_INTERVAL.toNanos()) {
      lossLoggedNanos = lastLossNanos;
      context.peerEventLog().log(Level.WARN, "{}", lossText(buffer.lastLoss().orElseThrow()));
    }
    lastLoss = buffer.lastLoss();
  }

  /**
   * Returns a problem for the peer's status if a notification was lost recently, and otherwise
   * empty.
   */
  public Optional<Problem> problem() {
    return lastLoss
        .filter(loss -> context.nanoTime() - lastLossNanos < LOSS_SHOWN_FOR.toNanos())
        .map(loss -> Problem.of(Problem.Kind.NOTIFICATION_LOST, lossText(loss)));
  }

  private static String lossText(NotificationBuffer.Loss loss) {
    return "can't notify its subscribers. " + loss.description();
  }

  /**
   * Completes the waiting polls when the leader changes or becomes unknown, so that the subscribers
   * can move to another peer.
   */
  @Override
  public void onRoleChanged(Optional<PeerId> known) {
    if (!known.equals(leader)) {
      leader = known;
      expire();
    }
  }

  /**
   * Completes all waiting polls. Each subscriber normally receives a page without notifications,
   * which confirms that it is still in contact with the group. If this peer has no known leader,
   * and may therefore be partitioned from the group, or if it cannot apply entries, it replies with
   * {@code NotLeader} instead, so that the subscribers try another peer.
   */
  private void expire() {
    takeWaiting().forEach(leader.isPresent() && canApply() ? this::answer : this::redirect);
  }

  /** Rejects the waiting polls with {@code NotLeader}. Called when the peer stops. */
  public void abandon() {
    takeWaiting().forEach(poll -> refuse(poll, new NotLeader(Optional.empty())));
  }

  private List<PollNotifications> takeWaiting() {
    var polls = List.copyOf(waiting);
    waiting.clear();
    return polls;
  }

  private void answer(PollNotifications poll) {
    if (buffer.isCompleteAfter(poll.after())) {
      var notifications = buffer.after(poll.after());
      context.metrics().notified(notifications.size());
      poll.replyTo().tell(StatusReply.success(new NotificationPage(notifications, leader)));
    } else {
      context.metrics().subscriberTooLate();
      refuse(poll, valuesDiscarded(poll));
    }
  }

  private void redirect(PollNotifications poll) {
    var error =
        whyNotServing
            .get()
            .or(() -> trust.quarantine().map(it -> trust.refusal()))
            .map(reason -> new NotLeader(reason, otherLeader()));
    refuse(poll, error.orElseGet(() -> new NotLeader(otherLeader())));
  }

  private Optional<PeerId> otherLeader() {
    return leader.filter(id -> !id.equals(state.id()));
  }

  private static void refuse(PollNotifications poll, RaftException reason) {
    poll.replyTo().tell(StatusReply.error(reason));
  }

  private int maxSubscribers() {
    return context.settings().notifications().maxSubscribers();
  }

  private String tooManySubscribers() {
    return "Peer "
        + state.id()
        + " of group "
        + state.group()
        + " serves "
        + waiting.size()
        + " subscribers and admits no more. On each node, share one subscription among the"
        + " consumers, for example with a BroadcastHub.";
  }

  private SubscriptionFailed valuesDiscarded(PollNotifications poll) {
    var loss = buffer.lastLoss().filter(it -> it.index().isAfter(poll.after()));
    if (loss.isPresent()) {
      return new SubscriptionFailed(
          Reason.VALUES_DISCARDED,
          "Group "
              + state.group()
              + " can't continue the subscription. Read the state with readWithIndex, and subscribe"
              + " after the index that it returns. "
              + loss.get().description());
    }
    return new SubscriptionFailed(
        Reason.VALUES_DISCARDED,
        "Group "
            + state.group()
            + " no longer has all values that it has published after index "
            + poll.after()
            + ": the subscriber is further behind than pekko-raft.notifications.buffer-size allows,"
            + " or the peers have restarted. Read the state with readWithIndex, and subscribe after"
            + " the index that it returns.");
  }

  private SubscriptionFailed otherGroup() {
    return new SubscriptionFailed(
        Reason.OTHER_GROUP,
        "Group "
            + state.group()
            + " was restored from a backup or re-created, so the subscriber's index belongs to"
            + " another log. Read the state with readWithIndex, and subscribe after the index that"
            + " it returns.");
  }
}
