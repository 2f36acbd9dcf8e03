package io.pekkoraft.internal.diagnosis;

import io.pekkoraft.Configuration;
import io.pekkoraft.Diagnostic;
import io.pekkoraft.Explanation;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.RaftStatus.FollowerStatus;
import io.pekkoraft.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.diagnosis.PeerFacts.LeaderFacts;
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
  private final RaftSettings settings;
  private final List<Diagnostic> findings = new ArrayList<>();

  private Diagnosis(PeerFacts facts, RaftSettings settings) {
    this.facts = facts;
    this.settings = settings;
  }

  /**
   * Returns the reasons that follow from {@code facts}.
   *
   * @param settings the limits and timeouts with which the facts are compared
   */
  public static Explanation about(PeerFacts facts, RaftSettings settings) {
    var diagnosis = new Diagnosis(facts, settings);
    diagnosis.addPeerDiagnostics();
    facts.leader().ifPresent(diagnosis::addLeaderDiagnostics);
    var status = facts.status();
    return new Explanation(
        status.id(), status.group(), Optional.of(status.role()), status.term(), diagnosis.findings);
  }

  private Configuration configuration() {
    return facts.status().configuration().configuration();
  }

  private void addPeerDiagnostics() {
    var status = facts.status();
    status.groupProblem().ifPresent(problem -> findings.add(new Diagnostic.GroupProblem(problem)));
    facts
        .otherGroups()
        .forEach((from, id) -> findings.add(new Diagnostic.OtherGroupDetected(from, id)));
    if (!status.isMember()) {
      findings.add(new Diagnostic.NotAMember());
      return;
    }
    if (status.incarnationMismatch()) {
      findings.add(new Diagnostic.IncarnationMismatch());
    }
    if (facts.diskWaitingFor().compareTo(settings.leadership().diskTimeout()) >= 0) {
      findings.add(new Diagnostic.DiskStalled(facts.diskWaitingFor()));
    }
    if (facts.memory().used() >= facts.memory().max()) {
      findings.add(new Diagnostic.MemoryFull(facts.memory().used(), facts.memory().max()));
    }
    findings.addAll(facts.failures());
    if (status.quiescent()) {
      findings.add(new Diagnostic.Quiescent());
    }
    if (facts.preparingToStop()) {
      findings.add(new Diagnostic.PreparingToStop());
    }
    var toApply = entries(status.lastApplied(), status.commitIndex());
    if (toApply > settings.monitoring().lagThreshold()) {
      findings.add(new Diagnostic.ApplyingBacklog(toApply));
    }
    facts.leaderless().ifPresent(since -> findings.add(new Diagnostic.NoLeader(since)));
    facts
        .votes()
        .ifPresent(
            votes -> {
              var missing = new TreeSet<>(configuration().allVoters());
              missing.removeAll(votes);
              findings.add(new Diagnostic.ElectionUndecided(missing));
            });
    facts.receiving().ifPresent(at -> findings.add(new Diagnostic.ReceivingSnapshot(at)));
  }

  private void addLeaderDiagnostics(LeaderFacts leaderFacts) {
    if (!facts.status().commitIndex().isAtLeast(leaderFacts.firstOwn())) {
      findings.add(new Diagnostic.NothingCommitted());
    }
    if (leaderFacts.pending() >= settings.proposals().maxPending()) {
      findings.add(new Diagnostic.TooManyPending(leaderFacts.pending()));
    }
    for (var difference : leaderFacts.differing()) {
      findings.add(
          new Diagnostic.StateDiverged(
              difference.follower(), difference.equalAt(), difference.differentAt()));
    }
    leaderFacts
        .successor()
        .ifPresent(to -> findings.add(new Diagnostic.TransferringLeadership(to)));
    if (configuration().isJoint()) {
      findings.add(
          new Diagnostic.ChangingMembership(configuration().outgoing(), configuration().voters()));
    }
    if (!facts.status().quiescent()) {
      addSilentFollowers(silent(leaderFacts));
    }
    facts.status().followers().forEach(this::addFollowerDiagnostics);
  }

  /**
   * The followers that have not answered for an election timeout, with the time since their last
   * reply.
   */
  private SortedMap<PeerId, Duration> silent(LeaderFacts leaderFacts) {
    var silent = new TreeMap<>(leaderFacts.silentFor());
    silent.values().removeIf(since -> since.compareTo(settings.electionTimeout().max()) < 0);
    return silent;
  }

  private void addSilentFollowers(SortedMap<PeerId, Duration> silent) {
    var reachable = new TreeSet<>(configuration().allVoters());
    reachable.removeAll(silent.keySet());
    if (configuration().isMajority(reachable)) {
      silent.forEach((peer, since) -> findings.add(new Diagnostic.FollowerSilent(peer, since)));
      return;
    }
    var voters = new TreeMap<>(silent);
    voters.keySet().removeIf(peer -> !configuration().isVoter(peer));
    findings.add(new Diagnostic.NoQuorum(voters));
  }

  private void addFollowerDiagnostics(PeerId follower, FollowerStatus status) {
    var behind = entries(status.matchIndex(), facts.status().lastIndex());
    if (status.state() == State.SNAPSHOT) {
      findings.add(new Diagnostic.SendingSnapshot(follower, behind));
    } else if (behind > settings.monitoring().lagThreshold()) {
      findings.add(new Diagnostic.FollowerLagging(follower, behind, status.state()));
    }
  }

  private static long entries(LogIndex from, LogIndex to) {
    return to.value() - from.value();
  }
}
