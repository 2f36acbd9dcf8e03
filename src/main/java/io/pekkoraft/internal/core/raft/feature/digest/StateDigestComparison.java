package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateReport;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.Difference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Compares the fingerprints that the peers have reported to a leader, and decides which peers are
 * outside an agreeing majority. Reports may arrive late, in any order, or not at all.
 *
 * <p>A peer is <em>outvoted</em> if its state differs from that of a voter, and no quorum has the
 * same state as the peer. A peer that has not reported, or whose fingerprint is comparable with no
 * other, is never outvoted.
 */
final class StateDigestComparison {
  private static final int MAX_INDEXES = 8;

  /** How long a decision without a majority waits for voters that could still form one. */
  static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private final PeerId leader;

  /** The reports at the {@link #MAX_INDEXES} highest log indexes, by index and peer. */
  private final TreeMap<LogIndex, SortedMap<PeerId, StateReport>> reports = new TreeMap<>();

  /** Reports from before these indexes describe a state about which the log has already decided. */
  private final Map<PeerId, LogIndex> decidedAt = new TreeMap<>();

  private LogIndex firstIndex = LogIndex.ZERO;
  private final Map<PeerId, LogIndex> lastCompared = new TreeMap<>();
  private final Map<PeerId, LogIndex> lastEqual = new TreeMap<>();
  private final Map<PeerId, Difference> differences = new TreeMap<>();
  private Optional<Long> undecidedSinceNanos = Optional.empty();

  StateDigestComparison(PeerId leader) {
    this.leader = leader;
  }

  /** Returns the followers that differed from the leader when the two were last compared. */
  List<Difference> differences() {
    return List.copyOf(differences.values());
  }

  /** Forgets all reports, and ignores those about an index before {@code index}. */
  void restartAt(LogIndex index) {
    firstIndex = index;
    reports.clear();
    differences.clear();
  }

  /**
   * Adds a report, and compares the leader with the followers that have reported for that index.
   *
   * @return the differences that this call has newly detected. A follower that is already known to
   *     differ is not included again
   */
  List<Difference> add(StateReport report) {
    var index = report.index();
    if (firstIndex.max(decidedAt.getOrDefault(report.from(), LogIndex.ZERO)).isAfter(index)) {
      return List.of();
    }
    var atIndex = reports.computeIfAbsent(index, first -> new TreeMap<>());
    atIndex.put(report.from(), report);
    if (reports.size() > MAX_INDEXES) {
      reports.pollFirstEntry();
    }
    var own = atIndex.get(leader);
    var newDifferences = new ArrayList<Difference>();
    for (var other : atIndex.values()) {
      if (own != null && other != own && isAfterLastComparison(other.from(), index)) {
        compare(own, other).ifPresent(newDifferences::add);
      }
    }
    return newDifferences;
  }

  private boolean isAfterLastComparison(PeerId follower, LogIndex index) {
    return index.isAfter(lastCompared.getOrDefault(follower, LogIndex.ZERO));
  }

  private Optional<Difference> compare(StateReport own, StateReport other) {
    var follower = other.from();
    lastCompared.put(follower, own.index());
    if (agree(own, other)) {
      lastEqual.put(follower, own.index());
      differences.remove(follower);
    } else if (differ(own, other) && !differences.containsKey(follower)) {
      var equalAt = lastEqual.getOrDefault(follower, LogIndex.ZERO);
      differences.put(follower, new Difference(follower, equalAt, own.index()));
      return Optional.of(differences.get(follower));
    }
    return Optional.empty();
  }

  /**
   * Returns the peers that have to be quarantined now, if any.
   *
   * @param mayStillReport tests whether a voter's missing report is worth waiting for
   */
  Optional<Divergence> decide(
      Configuration members, Predicate<PeerId> mayStillReport, long nowNanos) {
    var isOverdue =
        undecidedSinceNanos.filter(it -> nowNanos - it >= MAX_WAIT.toNanos()).isPresent();
    var isUndecided = false;
    for (var atIndex : reports.descendingMap().values()) {
      var all = atIndex.values().stream().filter(it -> members.contains(it.from())).toList();
      var outvoted = all.stream().filter(it -> isOutvoted(it, all, members)).toList();
      if (outvoted.isEmpty()) {
        continue;
      }
      var hasMajority = all.stream().anyMatch(it -> isInMajority(it, all, members));
      var isComplete =
          members.allVoters().stream()
              .allMatch(it -> atIndex.containsKey(it) || !mayStillReport.test(it));
      if (hasMajority || isComplete || isOverdue) {
        return Optional.of(divergence(outvoted, hasMajority));
      }
      isUndecided = true;
    }
    undecidedSinceNanos =
        isUndecided ? Optional.of(undecidedSinceNanos.orElse(nowNanos)) : Optional.empty();
    return Optional.empty();
  }

  /** Records that the entry at {@code index} announces a result of {@link #decide}. */
  void decided(Divergence divergence, LogIndex index) {
    undecidedSinceNanos = Optional.empty();
    for (var holder : divergence.outvoted()) {
      decidedAt.put(holder.peer(), index);
      reports.values().forEach(atIndex -> atIndex.remove(holder.peer()));
    }
  }

  private Divergence divergence(List<StateReport> outvoted, boolean hasMajority) {
    var differentAt = outvoted.getFirst().index();
    var equalAt =
        outvoted.stream()
            .map(it ->
                it.from().equals(leader)
                    ? lastEqualOfLeader()
                    : lastEqual.getOrDefault(it.from(), LogIndex.ZERO))
            .map(index -> differentAt.isAfter(index) ? index : LogIndex.ZERO)
            .reduce(differentAt, LogIndex::min);
    var holders =
        outvoted.stream().map(it -> new StateHolder(it.from(), it.incarnation())).toList();
    return new Divergence(holders, hasMajority, equalAt, differentAt);
  }

  private LogIndex lastEqualOfLeader() {
    return lastEqual.values().stream().reduce(LogIndex.ZERO, LogIndex::max);
  }

  private static boolean isOutvoted(
      StateReport peer, List<StateReport> all, Configuration members) {
    return all.stream().anyMatch(other -> members.isVoter(other.from()) && differ(peer, other))
        && !isInMajority(peer, all, members);
  }

  private static boolean isInMajority(
      StateReport peer, List<StateReport> all, Configuration members) {
    return members.isQuorum(
        all.stream()
            .filter(other -> agree(peer, other))
            .map(StateReport::from)
            .collect(Collectors.toSet()));
  }

  private static boolean agree(StateReport one, StateReport other) {
    return one.fingerprint().agreesWith(other.fingerprint());
  }

  private static boolean differ(StateReport one, StateReport other) {
    return one.fingerprint().differsFrom(other.fingerprint());
  }
}
