package io.pekkoraft.internal.core.raft.rules.diagnosis;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.LeaderFacts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Derives the list of a peer's current problems from its {@link PeerFacts}, to explain to an
 * operator why the peer (one member of a Raft group) is unhealthy or is not making progress.
 *
 * <p>Causes are usually listed before their effects, because the node's readiness check reports
 * only one problem of a peer: the first that fails the check. For example, a stalled disk is listed
 * before the peer's lag behind the leader.
 */
public final class PeerDiagnosis {
  private final PeerFacts facts;
  private final RaftStatus status;
  private final PeerSettings settings;
  private final List<Problem> problems = new ArrayList<>();

  private PeerDiagnosis(PeerFacts facts, PeerSettings settings) {
    this.facts = facts;
    this.status = facts.status();
    this.settings = settings;
  }

  /**
   * Returns the explanation for a running peer, which contains the peer's status and its current
   * problems.
   *
   * @param settings the limits and timeouts with which the facts are compared
   */
  public static Explanation about(PeerFacts facts, PeerSettings settings) {
    var diagnosis = new PeerDiagnosis(facts, settings);
    diagnosis.checkIdentity();
    if (facts.status().isMember()) {
      diagnosis.checkResources();
      diagnosis.checkProgress();
    } else {
      // Report the failures even though the peer is not a member, because a failure may prevent the
      // leader from adding the peer to the group.
      diagnosis.problems.addAll(facts.failures());
    }
    facts.leader().ifPresent(diagnosis::checkLeader);
    return explanation(facts.status(), diagnosis.problems);
  }

  /**
   * Returns the explanation for a peer that is still starting, for example because it is reading
   * its journal (its stored term, vote and log) or waiting to join its group.
   *
   * @param elapsed the time since the peer started
   */
  public static Explanation whileRecovering(RaftStatus status, String activity, Duration elapsed) {
    var reading = Problem.of(Kind.RECOVERING, "has been " + activity + " for " + ms(elapsed));
    return explanation(status, List.of(groupProblem(status).orElse(reading)));
  }

  private static Explanation explanation(RaftStatus status, List<Problem> problems) {
    return new Explanation(status.group(), status.id(), Optional.of(status), problems);
  }

  private static Optional<Problem> groupProblem(RaftStatus status) {
    return status.groupProblem().map(text -> Problem.of(Kind.GROUP_NOT_JOINED, text));
  }

  private void checkIdentity() {
    groupProblem(status).ifPresent(problems::add);
    facts.otherGroups().forEach(this::addOtherGroup);
    status
        .dataLoss()
        .map(loss -> new RaftEvent.DataLost(status.group(), status.id(), loss))
        .ifPresent(event -> add(Kind.DATA_LOST, event.description()));
    if (!status.isMember()) {
      add(
          Kind.NOT_A_MEMBER,
          "does not belong to the group: it was removed or has not been added yet");
    } else if (status.incarnationMismatch()) {
      add(
          Kind.INCARNATION_MISMATCH,
          "has lost its disk or was started with another data directory, so it neither votes nor"
              + " leads",
          "Restart it with its former data directory; if that is lost, remove it from the group and"
              + " add it again.");
    }
  }

  private void addOtherGroup(PeerId from, GroupId group) {
    add(
        Kind.OTHER_GROUP_DETECTED,
        "ignores the messages of peer " + from + ", which belongs to another group, " + group,
        "A peer may be configured with a wrong address, or the group may have been bootstrapped"
            + " twice.");
  }

  private void checkResources() {
    if (status.diskStalled()) {
      add(
          Kind.DISK_STALLED,
          "has been waiting for its disk for " + ms(facts.diskWaitingFor()),
          "Check the disk for other load and for errors.");
    }
    if (status.diskFull()) {
      add(Kind.DISK_FULL, "has a full disk (pekko-raft.event-store.min-free-space)");
    }
    var memory = facts.memory();
    if (memory.used() >= memory.max()) {
      add(
          Kind.MEMORY_FULL,
          "accepts no commands, because its log and its pending disk writes take "
              + memory.used()
              + " bytes, and its share of pekko-raft.memory-budget is "
              + memory.max());
    }
    problems.addAll(facts.failures());
  }

  private void checkProgress() {
    facts
        .leaderlessFor()
        .ifPresent(time -> add(Kind.NO_LEADER, "has known no leader for " + ms(time)));
    facts.votes().ifPresent(this::addMissingVotes);
    facts
        .incomingSnapshot()
        .ifPresent(
            at -> add(Kind.RECEIVING_SNAPSHOT, "is waiting for its leader's snapshot at " + at));
    if (!status.hasCaughtUp() && status.diskFull()) {
      add(
          Kind.BEHIND_WITH_FULL_DISK,
          "falls behind, because it has a full disk",
          "Enlarge the disk.");
    } else if (!status.hasCaughtUp()) {
      // Report both indexes instead of their difference. A group that is restored from a backup
      // continues at a much higher index, so the difference is not always a number of entries.
      add(
          Kind.CATCHING_UP,
          "is catching up: it has applied index "
              + status.lastApplied()
              + ", and must reach "
              + status.catchUpTarget());
    }
    // Do not count the entries before the first index that the log still has, because a snapshot
    // replaces them and they are not applied one by one.
    var appliedInLog = Math.max(status.lastApplied().value(), status.firstIndex().value() - 1);
    var unapplied = status.commitIndex().value() - appliedInLog;
    if (unapplied > settings.limits().lagThreshold()
        && problems.stream().noneMatch(it -> it.kind() == Kind.APPLY_BACKLOG)) {
      add(Kind.APPLY_BACKLOG, "has " + unapplied + " entries that are committed, but not applied");
    }
    if (facts.preparingToStop()) {
      add(Kind.PREPARING_TO_STOP, "is about to be stopped");
    }
  }

  private void addMissingVotes(SortedSet<PeerId> votes) {
    var missing = new TreeSet<>(configuration().allVoters());
    missing.removeAll(votes);
    add(Kind.ELECTION_UNDECIDED, "has not won its election yet: no vote from " + missing);
  }

  private void checkLeader(LeaderFacts leader) {
    if (!status.commitIndex().isAtLeast(leader.firstIndexOfTerm())) {
      add(
          Kind.NOTHING_COMMITTED,
          "was elected, but has not committed an entry of its own term yet");
    }
    var pending = leader.pendingCommands();
    if (pending >= settings.proposals().maxPending()) {
      add(Kind.TOO_MANY_PENDING, "refuses commands because " + pending + " are pending");
    }
    if (!leader.fullVoters().isEmpty()) {
      problems.add(writesRefused(leader.fullVoters()));
    }
    for (var other : leader.stateDifferences()) {
      var event =
          new RaftEvent.StateDiverged(
              status.group(), other.follower(), status.id(), other.equalAt(), other.differentAt());
      addOfFollower(other.follower(), Kind.STATE_DIVERGED, event.description());
    }
    leader
        .successor()
        .ifPresent(to -> add(Kind.TRANSFERRING_LEADERSHIP, "is transferring leadership to " + to));
    if (configuration().isJoint()) {
      add(
          Kind.CHANGING_MEMBERSHIP,
          "is changing the voters from "
              + configuration().outgoing()
              + " to "
              + configuration().voters());
    }
    checkSilence(leader.silentFor());
    status.followers().forEach(this::checkFollower);
  }

  /**
   * Returns the problem to report for a leader that rejects writes because its quorum depends on
   * voters whose disks are nearly full.
   *
   * @param full the voters whose disks are nearly full
   */
  public static Problem writesRefused(SortedSet<PeerId> full) {
    return Problem.of(
            Kind.WRITES_REFUSED,
            "refuses all writes but deletions, because its quorum depends on voters with full"
                + " disks: "
                + full
                + " (pekko-raft.event-store.min-free-space)")
        .withAdvice("Enlarge these disks, delete data, or start any node that is down.");
  }

  private void checkSilence(SortedMap<PeerId, Duration> silentFor) {
    var silent = new TreeMap<>(silentFor);
    silent.values().removeIf(time -> time.compareTo(settings.electionTimeout().max()) < 0);
    var answering = new TreeSet<>(configuration().allVoters());
    answering.removeAll(silent.keySet());
    if (configuration().isQuorum(answering)) {
      silent.forEach((peer, time) ->
          addOfFollower(peer, Kind.FOLLOWER_SILENT, "has not replied for " + ms(time)));
    } else {
      add(
          Kind.NO_QUORUM,
          silent.entrySet().stream()
              .filter(peer -> configuration().isVoter(peer.getKey()))
              .map(voter -> voter.getKey() + " for " + ms(voter.getValue()))
              .collect(
                  Collectors.joining(", ", "has no quorum: there has been no reply from ", "")));
    }
  }

  private void checkFollower(PeerId follower, FollowerStatus progress) {
    var entries = RaftStatusValue.lagOf(progress, status);
    var isExact = progress.matchIndex().isAfter(LogIndex.ZERO);
    var behind =
        isExact
            ? "is " + entries + " entries behind"
            : "has acknowledged none of the " + entries + " entries in the leader's log";
    if (progress.state() == FollowerStatus.State.SNAPSHOT) {
      var need = isExact ? behind : "needs entries that the leader no longer has";
      addOfFollower(follower, Kind.FOLLOWER_NEEDS_SNAPSHOT, need + ", and gets a snapshot");
    } else if (entries > settings.limits().lagThreshold()) {
      addOfFollower(follower, Kind.FOLLOWER_LAGGING, behind + " (" + progress.state() + ")");
    }
  }

  private void add(Kind kind, String text) {
    problems.add(Problem.of(kind, text));
  }

  private void add(Kind kind, String text, String advice) {
    problems.add(Problem.of(kind, text).withAdvice(advice));
  }

  private void addOfFollower(PeerId follower, Kind kind, String text) {
    problems.add(Problem.of(kind, text).ofPeer(status.group(), follower));
  }

  private Configuration configuration() {
    return status.configuration().configuration();
  }

  private static String ms(Duration duration) {
    return duration.toMillis() + " ms";
  }
}
