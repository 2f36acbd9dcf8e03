package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.QuiesceAck;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The quiescence of a leader ({@code pekko-raft.quiescence}): the leader of an idle group sends
 * heartbeats only rarely. All followers have to agree, because a follower that has not agreed would
 * become a candidate when heartbeats stop.
 *
 * <pre>
 *   awake ──idle for quiescence.after──▶ asking ──all agree──▶ quiescent
 *     ▲                                    │                     │
 *     └──── not idle, a request, or a follower is not quiescent ─┘
 * </pre>
 *
 * <p>About every {@code quiescence.heartbeat-interval}, a quiescent leader checks whether all
 * followers still agree.
 */
public final class LeaderQuiescence {
  private static final SelfMessage HEARTBEAT = new SelfMessage.HeartbeatTick();

  private final PeerContext context;
  private final LeaderContact leaderContact;
  private final Followers followers;
  private final Heartbeats heartbeats;
  private State state = State.AWAKE;

  /** Whether the group was used since the last heartbeat tick. */
  private boolean wasUsed;

  /** When the group was last found in use or not idle, in nanoseconds. */
  private long idleSince;

  /** When the leader first asked for quiescence since the group became idle, in nanoseconds. */
  private long firstRequestAt;

  /** The heartbeat round of the first request for quiescence since the group became idle. */
  private long firstRequestRound;

  /** The heartbeat round of the last request for quiescence. */
  private long lastRequestRound;

  /** The last round in which each follower has agreed. */
  private final SortedMap<PeerId, Long> agreedInRound = new TreeMap<>();

  /**
   * The uid of each follower's node when the follower agreed. A restart of the node ends the
   * agreement.
   */
  private final SortedMap<PeerId, Long> uids = new TreeMap<>();

  private enum State {
    AWAKE,
    ASKING,
    QUIESCENT
  }

  public LeaderQuiescence(
      PeerContext context,
      LeaderContact leaderContact,
      Followers followers,
      Heartbeats heartbeats) {
    this.context = context;
    this.leaderContact = leaderContact;
    this.followers = followers;
    this.heartbeats = heartbeats;
    this.idleSince = leaderContact.clock().now();
  }

  public void scheduleHeartbeat() {
    scheduleTick(context.settings().heartbeatInterval());
  }

  /**
   * Schedules the next tick. The timer is not periodic: ticks would accumulate in the mailbox of a
   * busy leader, and each of them would count as a heartbeat interval in which the followers could
   * have answered.
   */
  private void scheduleTick(Duration wait) {
    context.timers().startSingleTimer(HEARTBEAT, HEARTBEAT, wait);
    leaderContact.clock().timerSet(wait);
  }

  public void leave() {
    context.failureDetector().unwatchAll();
    context.timers().cancel(HEARTBEAT);
  }

  public boolean isQuiescent() {
    return state == State.QUIESCENT;
  }

  private boolean isAwake() {
    return state == State.AWAKE;
  }

  /** Sends heartbeats on time even if the timer's message waits in a full mailbox. */
  public void heartbeatIfDue() {
    if (isAwake() && heartbeats.isDue()) {
      heartbeats.sendNow();
    }
  }

  /** Records that the group is in use, without waking the followers. */
  public void recordUse() {
    wasUsed = true;
  }

  /** Ends quiescence and sends a heartbeat, which ends the quiescence of the followers. */
  public void wake() {
    recordUse();
    if (isAwake()) {
      return;
    }
    if (isQuiescent()) {
      context.failureDetector().unwatchAll();
      followers.countSilenceFromNow();
      scheduleHeartbeat();
    }
    state = State.AWAKE;
    heartbeats.sendNow();
  }

  /**
   * Wakes a quiescent group. The follower may restart with an empty disk, and may then know no
   * other peer until the leader sends it a message.
   */
  public void onFollowerDown() {
    if (isQuiescent()) {
      wake();
    }
  }

  /**
   * Handles the heartbeat tick of a group that is not quiescent.
   *
   * @param idle whether the group has nothing to do
   */
  public void tick(boolean idle) {
    var after = context.settings().quiescence().after();
    if (wasUsed || !idle) {
      wasUsed = false;
      idleSince = leaderContact.clock().now();
    }
    if (after.isEmpty() || !idle) {
      state = State.AWAKE;
      heartbeats.sendOnSchedule();
    } else if (isAwake() && leaderContact.clock().now() - idleSince < after.get().toNanos()) {
      heartbeats.sendOnSchedule();
    } else if (isAwake()) {
      state = State.ASKING;
      firstRequestAt = leaderContact.clock().now();
      lastRequestRound = heartbeats.requestQuiescence();
      firstRequestRound = lastRequestRound;
      becomeQuiescentIfAllAgree();
    } else if (leaderContact.clock().now() - firstRequestAt
        > leaderContact.electionTimeout().max().toNanos()) {
      wake(); // A follower has not agreed.
    } else {
      lastRequestRound = heartbeats.requestQuiescence();
    }
  }

  public void onQuiesceAck(QuiesceAck reply) {
    if (!followers.contains(reply.from())
        || followers.isOutdatedRound(reply.from(), reply.round())) {
      return;
    }
    followers.answered(reply.from(), reply.round());
    var uid = context.failureDetector().uid(reply.from());
    if (!isAwake() && reply.round() >= firstRequestRound && uid.isPresent()) {
      uids.put(reply.from(), uid.getAsLong());
      agreedInRound.merge(reply.from(), reply.round(), Math::max);
      becomeQuiescentIfAllAgree();
    }
  }

  private void becomeQuiescentIfAllAgree() {
    if (state == State.ASKING && haveAllAgreed(firstRequestRound)) {
      state = State.QUIESCENT;
      scheduleCheck();
      var self = context.actor().getSelf();
      followers
          .all()
          .keySet()
          .forEach(other -> context.failureDetector().watch(other, uids.get(other), self.narrow()));
    }
  }

  private boolean haveAllAgreed(long round) {
    return followers.all().keySet().stream()
        .allMatch(follower -> agreedInRound.getOrDefault(follower, 0L) >= round);
  }

  /**
   * Schedules the next check, randomized so that not all groups of a node check at the same time.
   */
  private void scheduleCheck() {
    var interval = context.settings().quiescence().heartbeatInterval().toNanos();
    var wait = Duration.ofNanos(interval * 3 / 4 + context.random().nextLong(interval / 2));
    scheduleTick(wait);
  }

  /** If all followers still agree, asks them again; otherwise wakes the group. */
  public void checkAgreement() {
    if (haveAllAgreed(lastRequestRound)) {
      lastRequestRound = heartbeats.requestQuiescence();
      scheduleCheck();
    } else {
      wake();
    }
  }

  /**
   * Whether the leader cannot tell yet which followers are available: the group is quiescent, or it
   * woke up within the last election timeout and a follower has not answered since.
   */
  boolean isAvailabilityUnknown() {
    return isQuiescent() || followers.isFirstReplyPending();
  }
}
