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
import io.pekkoraft.internal.core.raft.feature.notification.WaitingPolls.Waiting;
import io.pekkoraft.internal.core.raft.feature.repair.DataLoss;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.KeyPage;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer.Gap;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer.Page;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues.Loss;
import io.pekkoraft.protocol.ClientMessage.Poll;
import io.pekkoraft.protocol.ClientMessage.PollKeys;
import java.time.Duration;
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
 * <p>A poll that finds no new values normally waits until values of its keys are published or a
 * timer expires (long polling). The peer keeps no other state about a subscriber, so a subscriber
 * that does not poll uses no resources.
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
  private final ApplierView applier;
  private final DataLoss dataLoss;
  private final StateTrust trust;
  private final Supplier<Optional<String>> whyNotServing;
  private final WaitingPolls waiting = new WaitingPolls();

  /** How often the timer {@link #EXPIRE} has fired. */
  private long round;

  /**
   * The current leader as far as this peer knows, which may be this peer itself. Empty if no leader
   * is known.
   */
  private Optional<PeerId> leader = Optional.empty();

  /**
   * The buffer's {@code lastPublished} index at the time when the waiting polls were last checked
   * for new values. No poll that still waits has a value up to this index.
   */
  private LogIndex announced = LogIndex.ZERO;

  /**
   * The most recent lost notification that this feature has noticed. {@link #lastLossNanos} is the
   * time at which the loss was noticed.
   */
  private Optional<Loss> lastLoss = Optional.empty();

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
      ApplierView applier,
      DataLoss dataLoss,
      StateTrust trust,
      Supplier<Optional<String>> whyNotServing) {
    this.whyNotServing = whyNotServing;
    this.dataLoss = dataLoss;
    this.trust = trust;
    this.context = context;
    this.state = state;
    this.applier = applier;
    applier.limitNotificationsTo(context.settings().notifications().bufferBytes());
  }

  private NotificationBuffer buffer() {
    return applier.runtime().notifications();
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(Poll.class, poll -> serve(poll, poll.after(), round + poll.rounds()));
    handlers.add(SelfMessage.ExpirePolls.class, timer -> nextRound());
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

  /** Answers a poll that has no values up to {@code position}, or lets the poll wait. */
  private void serve(Poll poll, LogIndex position, long lastRound) {
    if (isOfOtherLog(poll)) {
      refuse(poll, otherGroup());
      return;
    }
    var next = buffer().read(poll.keys(), position);
    var end = position.max(buffer().lastPublished());
    if (trust.mayAnswer() && !next.equals(new Page(List.of(), end))) {
      answer(poll, next);
    } else if (!canApply()) {
      redirect(poll);
    } else if (otherLeader().isPresent() && !leader.equals(poll.leader())) {
      // Reply with an empty page (a list without notifications) that names the leader, so that the
      // subscriber can move to the leader, which normally has the next values first.
      answer(poll, next);
    } else if (waiting.size() >= 2L * maxSubscribers()) {
      // Allow twice as many polls as the limit in open(), because open() may admit more subscribers
      // than that limit. That method counts only the waiting polls, and misses the subscribers that
      // are between two polls.
      refuse(poll, new Overloaded(tooManySubscribers()));
    } else {
      waiting.add(new Waiting(poll, end, lastRound));
      startTimer();
    }
  }

  private void startTimer() {
    if (waiting.size() > 0 && !context.timers().isTimerActive(EXPIRE)) {
      context.timers().startSingleTimer(EXPIRE, EXPIRE, InternalLimits.POLL_WAIT);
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
  private boolean isOfOtherLog(Poll poll) {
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

  /** Answers the waiting polls for which new values have been published. */
  @Override
  public void onStateChanged() {
    var checked = announced;
    announced = buffer().lastPublished();
    if (!announced.equals(checked)) {
      buffer().lastLoss().filter(it -> !lastLoss.equals(Optional.of(it))).ifPresent(this::report);
      for (var woken : takeConcernedAfter(checked)) {
        serve(woken.poll(), woken.position().max(checked), woken.lastRound());
      }
    }
  }

  private List<Waiting> takeConcernedAfter(LogIndex checked) {
    if (waiting.size() == 0) {
      return List.of();
    } else if (!trust.mayAnswer() || checked.isAfter(announced)) {
      // The state is in doubt, or a repair has replaced it.
      return waiting.takeAll();
    }
    return buffer().allAfter(checked).map(waiting::takeConcerned).orElseGet(waiting::takeAll);
  }

  private void report(Loss loss) {
    lastLossNanos = context.nanoTime();
    if (lastLoss.isEmpty() || lastLossNanos - lossLoggedNanos >= LOSS_LOG_INTERVAL.toNanos()) {
      lossLoggedNanos = lastLossNanos;
      context.peerEventLog().log(Level.WARN, "{}", lossText(loss));
    }
    lastLoss = Optional.of(loss);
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

  private static String lossText(Loss loss) {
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
      expire(waiting.takeAll());
    }
  }

  private void nextRound() {
    round++;
    expire(isServing() ? waiting.takeDue(round) : waiting.takeAll());
    startTimer();
  }

  private boolean isServing() {
    return leader.isPresent() && canApply();
  }

  /**
   * Completes polls that have waited. Each subscriber normally receives a page without
   * notifications, which confirms that it is still in contact with the group. If this peer has no
   * known leader, and may therefore be partitioned from the group, or if it cannot apply entries,
   * it replies with {@code NotLeader} instead, so that the subscribers try another peer.
   */
  private void expire(List<Waiting> polls) {
    for (var expired : polls) {
      var poll = expired.poll();
      if (isServing()) {
        answer(poll, buffer().read(poll.keys(), expired.position().max(announced)));
      } else {
        redirect(poll);
      }
    }
  }

  /** Rejects the waiting polls with {@code NotLeader}. Called when the peer stops. */
  public void abandon() {
    waiting.takeAll().forEach(it -> refuse(it.poll(), new NotLeader(Optional.empty())));
  }

  private void answer(Poll poll, NotificationBuffer.Result next) {
    switch (next) {
      case Page(var notifications, var through) -> {
        context.metrics().notified(notifications.size());
        var page = new NotificationPage(notifications, leader);
        poll.replyTo()
            .tell(
                StatusReply.success(poll instanceof PollKeys ? new KeyPage(page, through) : page));
      }
      case Gap(var loss) -> {
        context.metrics().subscriberTooLate();
        refuse(poll, valuesDiscarded(poll, loss));
      }
    }
  }

  private void redirect(Poll poll) {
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

  private static void refuse(Poll poll, RaftException reason) {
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

  private SubscriptionFailed valuesDiscarded(Poll poll, Optional<Loss> loss) {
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
            + " or the peers have restarted before an upgrade was finalized. Read the state with"
            + " readWithIndex, and subscribe after the index that it returns.");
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
