package io.pekkoraft.internal.raft.rules.diagnosis;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Diagnostic;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.raft.rules.diagnosis.PeerFacts.LeaderFacts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Finds the reasons why a peer makes no progress. */
public final class Diagnosis {
  private final PeerFacts facts;
  private final PeerSettings settings;
  private final List<Diagnostic> diagnostics = new ArrayList<>();

  private Diagnosis(PeerFacts facts, PeerSettings settings) {
    this.facts = facts;
    this.settings = settings;
  }

  /**
   * Returns an explanation with the diagnostics that follow from {@code facts}.
   *
   * @param settings the limits and timeouts with which the facts are compared
   */
  public static Explanation about(PeerFacts facts, PeerSettings settings) {
    var diagnosis = new Diagnosis(facts, settings);
    diagnosis.addPeerDiagnostics();
    facts.leader().ifPresent(diagnosis::addLeaderDiagnostics);
    var status = facts.status();
    return new Explanation(
        status.id(),
        status.group(),
        Optional.of(status.role()),
        status.term(),
        diagnosis.diagnostics);
  }

  private Configuration configuration() {
    return facts.status().configuration().configuration();
  }

  private void addPeerDiagnostics() {
    var status = facts.status();
    status
        .groupProblem()
        .ifPresent(problem -> diagnostics.add(new Diagnostic.GroupProblem(problem)));
    facts
        .otherGroups()
        .forEach((from, id) -> diagnostics.add(new Diagnostic.OtherGroupDetected(from, id)));
    status.dataLoss().map(Diagnostic.DataLost::new).ifPresent(diagnostics::add);
    if (!status.isMember()) {
      diagnostics.add(new Diagnostic.NotAMember());
      return;
    }
    if (status.incarnationMismatch()) {
      diagnostics.add(new Diagnostic.IncarnationMismatch());
    }
    if (facts.diskWaitingFor().compareTo(settings.leadership().diskTimeout()) >= 0) {
      diagnostics.add(new Diagnostic.DiskStalled(facts.diskWaitingFor()));
    }
    if (status.diskFull()) {
      diagnostics.add(new Diagnostic.DiskFull());
    }
    if (facts.memory().used() >= facts.memory().max()) {
      diagnostics.add(new Diagnostic.MemoryFull(facts.memory().used(), facts.memory().max()));
    }
    diagnostics.addAll(facts.failures());
    if (status.quiescent()) {
      diagnostics.add(new Diagnostic.Quiescent());
    }
    if (facts.preparingToStop()) {
      diagnostics.add(new Diagnostic.PreparingToStop());
    }
    var unapplied = entriesBetween(status.lastApplied(), status.commitIndex());
    if (unapplied > settings.monitoring().lagThreshold()) {
      diagnostics.add(new Diagnostic.ApplyingBacklog(unapplied));
    }
    facts.leaderlessFor().ifPresent(duration -> diagnostics.add(new Diagnostic.NoLeader(duration)));
    facts
        .votes()
        .ifPresent(
            votes -> {
              var missing = new TreeSet<>(configuration().allVoters());
              missing.removeAll(votes);
              diagnostics.add(new Diagnostic.ElectionUndecided(missing));
            });
    facts.incomingSnapshot().ifPresent(at -> diagnostics.add(new Diagnostic.ReceivingSnapshot(at)));
  }

  private void addLeaderDiagnostics(LeaderFacts leaderFacts) {
    if (!facts.status().commitIndex().isAtLeast(leaderFacts.firstIndexOfTerm())) {
      diagnostics.add(new Diagnostic.NothingCommitted());
    }
    if (leaderFacts.pendingCommands() >= settings.proposals().maxPending()) {
      diagnostics.add(new Diagnostic.TooManyPending(leaderFacts.pendingCommands()));
    }
    if (!leaderFacts.fullVoters().isEmpty()) {
      diagnostics.add(new Diagnostic.WritesRefused(leaderFacts.fullVoters()));
    }
    for (var difference : leaderFacts.stateDifferences()) {
      diagnostics.add(
          new Diagnostic.StateDiverged(
              difference.follower(), difference.equalAt(), difference.differentAt()));
    }
    leaderFacts
        .successor()
        .ifPresent(to -> diagnostics.add(new Diagnostic.TransferringLeadership(to)));
    if (configuration().isJoint()) {
      diagnostics.add(
          new Diagnostic.ChangingMembership(configuration().outgoing(), configuration().voters()));
    }
    if (!facts.status().quiescent()) {
      addFollowerSilentOrNoQuorum(silentFollowers(leaderFacts));
    }
    facts.status().followers().forEach(this::addFollowerDiagnostics);
  }

  /**
   * The followers that have not answered for an election timeout, with the time since their last
   * reply.
   */
  private SortedMap<PeerId, Duration> silentFollowers(LeaderFacts leaderFacts) {
    var silent = new TreeMap<>(leaderFacts.silentFor());
    silent.values().removeIf(duration -> duration.compareTo(settings.electionTimeout().max()) < 0);
    return silent;
  }

  private void addFollowerSilentOrNoQuorum(SortedMap<PeerId, Duration> silent) {
    var reachable = new TreeSet<>(configuration().allVoters());
    reachable.removeAll(silent.keySet());
    if (configuration().isQuorum(reachable)) {
      silent.forEach(
          (peer, duration) -> diagnostics.add(new Diagnostic.FollowerSilent(peer, duration)));
      return;
    }
    var voters = new TreeMap<>(silent);
    voters.keySet().removeIf(peer -> !configuration().isVoter(peer));
    diagnostics.add(new Diagnostic.NoQuorum(voters));
  }

  private void addFollowerDiagnostics(PeerId follower, FollowerStatus status) {
    var entriesBehind = entriesBetween(status.matchIndex(), facts.status().lastIndex());
    if (status.state() == State.SNAPSHOT) {
      diagnostics.add(new Diagnostic.SendingSnapshot(follower, entriesBehind));
    } else if (entriesBehind > settings.monitoring().lagThreshold()) {
      diagnostics.add(new Diagnostic.FollowerLagging(follower, entriesBehind, status.state()));
    }
  }

  private static long entriesBetween(LogIndex from, LogIndex to) {
    return to.value() - from.value();
  }
}
