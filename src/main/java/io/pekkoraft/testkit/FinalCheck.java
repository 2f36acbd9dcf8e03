package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import io.pekkoraft.testkit.Coverage.Kind;
import io.pekkoraft.testkit.Request.Outcome;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The check that {@link Simulation} runs after the body of each test. It clears the faults of the
 * network and the disks, starts all peers, and then verifies that the peers converge on the same
 * state and that the replies to the clients match the applied commands. For example, the check
 * fails if a command was acknowledged but is missing from the applied commands.
 *
 * <p>If so many peers have lost their disk or the end of their log that the group has no quorum,
 * the check verifies only that the group has no leader after a few seconds.
 */
final class FinalCheck {
  /**
   * The check waits for a state machine timer (a command that the state machine has scheduled for
   * later) to fire only if the timer's delay, or the time left until the instant to which it is
   * set, is at most this long. The reason is that simulating each virtual second costs real time.
   * For longer timers, {@link #requireSamePendingTimers} only verifies that the peers still hold
   * the expected number of them.
   */
  private static final Duration AWAITED_DELAY = Duration.ofSeconds(10);

  private final Cluster cluster;

  FinalCheck(Cluster cluster) {
    this.cluster = cluster;
  }

  void run() {
    if (cluster.hasLostQuorumPermanently()) {
      cluster.requireNoLeader();
      cluster.stopClients();
      return;
    }
    cluster.recover();
    cluster.await(
        "every request has ended", () -> completedRequestCount() == cluster.requests().size());
    cluster.awaitSubscribers();
    cluster.stopClients();
    awaitTimers();
    cluster.await("all peers have committed and applied their whole log", this::isSettled);

    cluster.awaitAgreement();
    cluster.compareStates();
    requireSamePendingTimers();
    cluster.requests().forEach(r -> cluster.coverage().count(Kind.REQUEST, r.outcome().name()));
    requireRepliesMatchState();
    cluster.running().forEach(this::checkIncarnationMismatch);
  }

  private void awaitTimers() {
    var timers = cluster.oracles().timers();
    var now = cluster.earliestWallClock();
    var awaited =
        unskippedTimers().stream().filter(timer -> timer.isDueWithin(AWAITED_DELAY, now)).toList();
    var deadline = cluster.time().plus(timers.onSlowestClock(AWAITED_DELAY.multipliedBy(2)));
    for (var timer : awaited) {
      cluster.await(
          "each timer that is not cancelled fires, including " + timer.start(),
          deadline.minus(cluster.time()),
          () -> !timers.isPending(timer));
    }
  }

  private List<TimerOracle.Pending> unskippedTimers() {
    var pending = cluster.oracles().timers().pending();
    var skipped = pending.isEmpty() ? Set.of() : cluster.oracles().logs().skippedTimers();
    return pending.stream().filter(timer -> !skipped.contains(timer.id())).toList();
  }

  /**
   * Checks that no running member has lost a pending timer or still holds a timer that has fired or
   * was canceled. For each member that has applied the last command, the method compares the number
   * of pending timers with the number that {@link TimerOracle} expects.
   */
  private void requireSamePendingTimers() {
    for (var id : cluster.runningMembers()) {
      var status =
          cluster
              .status(id)
              .filter(it -> it.lastApplied().isAtLeast(cluster.oracles().lastCommandIndex()));
      var pending = cluster.oracles().timers().pending();
      if (status
          .filter(it ->
              it.pendingTimers() > pending.size() || it.pendingTimers() < unskippedTimers().size())
          .isPresent()) {
        throw new AssertionError(
            id
                + " has "
                + status.get().pendingTimers()
                + " pending timers instead of these: "
                + pending);
      }
    }
  }

  /**
   * Checks a peer if it reports an incarnation mismatch, which means that its disk is not the one
   * that the group has recorded for this peer. Such a peer must really have lost its disk, must not
   * be the leader, and must have applied a prefix of the leader's commands.
   */
  private void checkIncarnationMismatch(PeerId id) {
    var status = cluster.status(id).filter(RaftStatus::incarnationMismatch);
    if (status.isEmpty()) {
      return;
    }
    if (!cluster.oracles().disks().hasLost(id)) {
      throw new AssertionError(
          id + " has an incarnation mismatch, although it has never lost its disk");
    }
    var leaderCommands = cluster.applied(cluster.leader().orElseThrow());
    var peerCommands = cluster.applied(id);
    if (status.get().isLeader()
        || peerCommands.size() > leaderCommands.size()
        || !ContentEquality.areEqual(
            leaderCommands.subList(0, peerCommands.size()), peerCommands)) {
      throw new AssertionError(
          id
              + " has an incarnation mismatch, but leads or has applied other commands: "
              + status.get());
    }
  }

  private long completedRequestCount() {
    return cluster.requests().stream().filter(r -> r.outcome() != Outcome.PENDING).count();
  }

  /**
   * Returns true if the group has a leader that the running members follow, no running member is
   * still waiting to get lost data back, and all running members have the same last index and have
   * committed and applied their whole log.
   *
   * <p>Equal applied indexes would not be enough: until a new leader commits an entry of its own
   * term, it is possible that no member has applied the last acknowledged entry. The logs are not
   * compared while a state machine timer is pending, because the leader may then keep appending
   * entries that record the elapsed time or fire timers.
   */
  private boolean isSettled() {
    var members = cluster.runningMembers();
    var statuses = members.stream().map(cluster::status).flatMap(Optional::stream).toList();
    return cluster.leader().isPresent()
        && statuses.size() == members.size()
        && statuses.stream().allMatch(status -> status.dataLoss().isEmpty())
        && (cluster.oracles().timers().hasPending() || haveAppliedSameLog(statuses));
  }

  private static boolean haveAppliedSameLog(List<RaftStatus> statuses) {
    return statuses.stream().map(RaftStatus::lastIndex).distinct().count() == 1
        && statuses.stream()
            .allMatch(s ->
                s.commitIndex().equals(s.lastIndex()) && s.lastApplied().equals(s.lastIndex()));
  }

  /**
   * Checks that each acknowledged command was applied. If only one client request proposed a
   * command, and no state machine timer issued an equal command, the command must also have been
   * applied at most once, and not at all if the request was rejected.
   */
  private void requireRepliesMatchState() {
    var proposals = cluster.requests().stream().filter(r -> !r.isRead()).toList();
    var proposed = countOccurrences(proposals.stream().map(Request::message).toList());
    var applied = countOccurrences(cluster.applied(cluster.leader().orElseThrow()));
    for (var proposal : proposals) {
      var command = new ContentEquality.Key(proposal.message());
      var times = applied.getOrDefault(command, 0);
      var lost = proposal.outcome() == Outcome.DONE && times == 0;
      var refusedButApplied = proposal.outcome() == Outcome.REFUSED && times > 0;
      var proposedOnce =
          proposed.get(command) == 1 && !cluster.oracles().timers().hasFired(proposal.message());
      if (lost || (proposedOnce && (refusedButApplied || times > 1))) {
        throw new AssertionError(proposal + ", but it was applied " + times + " times");
      }
    }
  }

  private static Map<ContentEquality.Key, Integer> countOccurrences(List<?> commands) {
    var counts = new HashMap<ContentEquality.Key, Integer>();
    commands.forEach(command -> counts.merge(new ContentEquality.Key(command), 1, Integer::sum));
    return counts;
  }
}
