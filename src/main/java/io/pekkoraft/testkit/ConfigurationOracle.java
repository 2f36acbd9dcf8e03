package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the quorums of elections and commits, and the rules of membership changes (§6). */
final class ConfigurationOracle {
  private final Oracles.Violations violations;
  private final DiskModels disks;
  private final Set<GroupId> groups = new HashSet<>();

  /** For each term, the last log index of its leader at the time of the election. */
  private final Map<Term, LogIndex> lastIndexAtElection = new TreeMap<>();

  /** The indexes of the configurations that each term's leader has appended. */
  private final Map<Term, TreeSet<LogIndex>> changeIndexesByTerm = new TreeMap<>();

  /** The configurations that peers have used, by the index of their entry. */
  private final TreeMap<LogIndex, Set<Configuration>> usedConfigurations = new TreeMap<>();

  private final List<LostDisk> lostDisks = new ArrayList<>();
  private LogIndex commitIndex = LogIndex.ZERO;

  /** A lost disk. Votes and acknowledgements that were sent before the loss may still count. */
  private record LostDisk(PeerId peer, PersistentState disk) {}

  ConfigurationOracle(Oracles.Violations violations, DiskModels disks) {
    this.violations = violations;
    this.disks = disks;
  }

  /**
   * A separate implementation of the quorum rule, so that the oracle does not repeat a mistake of
   * the production code.
   */
  private static boolean isQuorum(Configuration configuration, Set<PeerId> agreeing) {
    return isMajority(configuration.voters(), agreeing)
        && (configuration.outgoing().isEmpty() || isMajority(configuration.outgoing(), agreeing));
  }

  private static boolean isMajority(Set<PeerId> peers, Set<PeerId> agreeing) {
    return 2 * peers.stream().filter(agreeing::contains).count() > peers.size();
  }

  /**
   * The peers whose votes and acknowledgements count: those whose incarnation matches {@code
   * configuration}.
   */
  private Set<PeerId> countablePeers(Configuration configuration, Stream<PeerId> peers) {
    return peers
        .filter(peer -> disks.of(peer).isKnownTo(configuration, peer))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Records that a peer has become leader. Returns whether the peers that voted for it are a quorum
   * of the configuration in its log.
   *
   * @param grantedBy the peers that granted their vote to the leader
   */
  boolean electedByQuorum(PeerId leader, Term term, Set<PeerId> grantedBy) {
    var disk = disks.of(leader);
    lastIndexAtElection.put(term, disk.lastIndex());
    var counting = countablePeers(disk.configuration(), grantedBy.stream());
    addPeersWithLostDisks(
        counting, disk.configuration(), lostDisk -> lostDisk.holdsVote(term, leader));
    return isQuorum(disk.configuration(), counting);
  }

  /** Records that a peer uses this configuration, which may not be on any disk yet. */
  void used(VersionedConfiguration configuration) {
    usedConfigurations
        .computeIfAbsent(configuration.version(), version -> new LinkedHashSet<>())
        .add(configuration.configuration());
  }

  private void addPeersWithLostDisks(
      Set<PeerId> counting, Configuration configuration, Predicate<PersistentState> condition) {
    lostDisks.stream()
        .filter(lostDisk -> condition.test(lostDisk.disk()))
        .filter(lostDisk -> lostDisk.disk().isKnownTo(configuration, lostDisk.peer()))
        .forEach(lostDisk -> counting.add(lostDisk.peer()));
  }

  void diskLost(PeerId peer, PersistentState disk) {
    lostDisks.add(new LostDisk(peer, disk));
  }

  /**
   * Records that an entry is committed. Returns whether a quorum of the entry's configuration, or
   * of a later configuration, has stored the entry. A disk that stored the entry and was lost later
   * also counts.
   *
   * @param holders the peers that have the entry on disk
   */
  boolean committedByQuorum(LogPosition position, Set<PeerId> holders) {
    commitIndex = commitIndex.max(position.index());
    var onDisk =
        holders.stream().flatMap(holder -> disks.of(holder).configurationsFrom(position.index()));
    return Stream.concat(onDisk, usedAfter(position.index()))
        .distinct()
        .anyMatch(
            configuration -> {
              var counting = countablePeers(configuration, holders.stream());
              addPeersWithLostDisks(counting, configuration, lostDisk -> lostDisk.holds(position));
              return isQuorum(configuration, counting);
            });
  }

  /** Whether the peers that still have all their data form a quorum of this configuration. */
  boolean hasQuorum(Configuration configuration) {
    return isQuorum(
        configuration,
        countablePeers(
            configuration,
            intact(Stream.concat(disks.peers().stream(), configuration.peers().stream()))));
  }

  /**
   * Whether every configuration that is in use, or may be used again, has lost so many disks that
   * it has no quorum.
   */
  boolean hasLostQuorumPermanently() {
    var inUse = inUse(disks.peers()).toList();
    return !inUse.isEmpty() && inUse.stream().noneMatch(this::canElect);
  }

  /** A peer that has lost only its snapshot still votes. */
  private boolean canElect(Configuration configuration) {
    var complete = configuration.peers().stream().filter(peer -> !disks.of(peer).isIncomplete());
    return isQuorum(configuration, countablePeers(configuration, complete));
  }

  /** Whether the group can lose the disk of {@code victim} without losing committed entries. */
  boolean canLoseDisk(PeerId victim) {
    var remaining = disks.peers().stream().filter(peer -> !peer.equals(victim)).toList();
    return inUse(remaining)
            .allMatch(
                configuration ->
                    isQuorum(
                            configuration,
                            countablePeers(configuration, intact(remaining.stream())))
                        && (!configuration.isVoter(victim)
                            || configuration.incarnationOf(victim).isPresent()))
        && (!disks.isFounderThatHadData(victim)
            || remaining.stream().anyMatch(disks::isFounderThatHadData));
  }

  /** The configurations that are in use or may be used again. Some may not be on any disk yet. */
  private Stream<Configuration> inUse(Collection<PeerId> peers) {
    var onDisk =
        peers.stream()
            .map(disks::of)
            .flatMap(disk -> disk.configurationsFrom(commitIndex.min(disk.lastIndex())));
    return Stream.concat(onDisk, usedAfter(commitIndex))
        .filter(configuration -> !configuration.equals(Configuration.NONE));
  }

  private Stream<PeerId> intact(Stream<PeerId> peers) {
    return peers.filter(peer -> !disks.isDamaged(peer));
  }

  private Stream<Configuration> usedAfter(LogIndex index) {
    return usedConfigurations.tailMap(index, false).values().stream().flatMap(Set::stream);
  }

  /**
   * Checks an event that has become durable. Only one group may be founded, and each configuration
   * must be a legal successor of the previous one.
   */
  void synced(PeerId peer, PeerEvent event) {
    if (event instanceof PeerEvent.GroupForced forced) {
      groups.add(forced.identity().group());
    } else if (event instanceof PeerEvent.GroupJoined joined && groups.add(joined.group())) {
      violations.require(
          groups.size() == 1,
          "a group is founded once: %s writes %s, so there are the groups %s",
          peer,
          event,
          groups);
    } else if (event instanceof PeerEvent.EntriesAppended appended) {
      var before = disks.of(peer).configuration();
      for (var entry : appended.entries()) {
        if (entry.kind() == LogEntry.Kind.CONFIGURATION) {
          var next = ConfigurationFormat.decode(entry.payload());
          violations.require(
              next.mayFollow(before),
              "each configuration is a legal successor of the previous one (§6): %s appends %s"
                  + " after %s",
              peer,
              next,
              before);
          before = next;
        }
      }
    }
  }

  /**
   * Checks each configuration entry that the leader sends for the first time. The previous
   * configuration and an entry of the leader's own term must both be committed.
   */
  void sent(AppendEntries append) {
    var changeIndexes = changeIndexesByTerm.computeIfAbsent(append.term(), term -> new TreeSet<>());
    var index = append.previous().index();
    for (var entry : append.entries()) {
      index = index.next();
      if (entry.kind() == LogEntry.Kind.CONFIGURATION
          && entry.term().equals(append.term())
          && !changeIndexes.contains(index)) {
        var previousInTerm = changeIndexes.lower(index);
        changeIndexes.add(index);
        var previousOnDisk = disks.of(append.from()).versionBefore(index);
        var previous = previousInTerm == null ? previousOnDisk : previousInTerm.max(previousOnDisk);
        violations.require(
            append.commitIndex().isAtLeast(previous),
            "one change at a time (§6): the configuration at %s is not committed, but the leader"
                + " sends %s",
            previous,
            append);
        var indexAtElection = lastIndexAtElection.get(append.term());
        violations.require(
            indexAtElection == null || append.commitIndex().isAfter(indexAtElection),
            "no change before an entry of the leader's term is committed (thesis §4.1): %s",
            append);
      }
    }
  }
}
