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

/**
 * Checks, during a simulated run, that elections and commits are backed by a quorum and that
 * membership changes follow the rules of §6 of the Raft paper. It is one of the {@link Oracles},
 * the checkers that observe a run and fail it when a rule is violated.
 *
 * <p>The fault injectors also ask this class whether the group can lose another disk, so that they
 * do not unintentionally destroy more data than Raft can tolerate.
 *
 * <p>A configuration may record the <em>incarnation</em> of a peer, which identifies the life of
 * that peer on one disk. A peer that returns with an empty disk is a new incarnation, and does not
 * count toward a quorum of a configuration that records the old incarnation.
 */
final class ConfigurationOracle {
  private final Oracles.Violations violations;
  private final DiskModels disks;
  private final Set<GroupId> groups = new HashSet<>();

  /** For each term, the last index in the leader's log at the time when the leader was elected. */
  private final Map<Term, LogIndex> lastIndexAtElection = new TreeMap<>();

  /**
   * For each term, the log indexes of the configuration entries that the leader of that term has
   * created and sent.
   */
  private final Map<Term, TreeSet<LogIndex>> changeIndexesByTerm = new TreeMap<>();

  /** The configurations that peers have used, keyed by the log index of the configuration entry. */
  private final TreeMap<LogIndex, Set<Configuration>> usedConfigurations = new TreeMap<>();

  private final List<LostDisk> lostDisks = new ArrayList<>();
  private LogIndex commitIndex = LogIndex.ZERO;

  /**
   * The content that a peer's disk had before the disk was lost or damaged. The content is kept
   * because the votes and acknowledgements that the peer sent before the loss may still count
   * toward a quorum.
   */
  private record LostDisk(PeerId peer, PersistentState disk) {}

  ConfigurationOracle(Oracles.Violations violations, DiskModels disks) {
    this.violations = violations;
    this.disks = disks;
  }

  /**
   * Returns true if the peers in {@code agreeing} are a quorum of the configuration. The quorum
   * rule is implemented a second time here, so that the oracle does not repeat a mistake of the
   * production code.
   */
  private static boolean isQuorum(Configuration configuration, Set<PeerId> agreeing) {
    return isMajority(configuration.voters(), agreeing)
        && (configuration.outgoing().isEmpty() || isMajority(configuration.outgoing(), agreeing));
  }

  private static boolean isMajority(Set<PeerId> peers, Set<PeerId> agreeing) {
    return 2 * peers.stream().filter(agreeing::contains).count() > peers.size();
  }

  /**
   * Returns the subset of {@code peers} whose votes and acknowledgements count. A peer is excluded
   * if {@code configuration} records another incarnation for it than the one on its current disk.
   */
  private Set<PeerId> countablePeers(Configuration configuration, Stream<PeerId> peers) {
    return peers
        .filter(peer -> disks.of(peer).isKnownTo(configuration, peer))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Records that a peer has become leader, and returns true if the peers that voted for it are a
   * quorum of the configuration in its log. A vote on a disk that has since been lost also counts.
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

  /**
   * Records that a peer has started to use this configuration. A peer uses a configuration as soon
   * as it appends the entry, so the configuration may not be on any disk yet.
   */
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
   * Records that an entry is committed, and returns true if a quorum of the configuration in effect
   * at the entry's index, or of a later configuration, has stored the entry. A later configuration
   * counts because a leader always uses the newest configuration in its log (§6). A disk that
   * stored the entry and was lost later also counts.
   *
   * @param holders the peers that currently have the entry on disk
   */
  boolean committedByQuorum(LogPosition position, Set<PeerId> holders) {
    commitIndex = commitIndex.max(position.index());
    var onDisk =
        holders.stream().flatMap(holder -> disks.of(holder).configurationsFrom(position.index()));
    return Stream.concat(onDisk, usedAfter(position.index()))
        .distinct()
        .anyMatch(configuration -> {
          var counting = countablePeers(configuration, holders.stream());
          addPeersWithLostDisks(counting, configuration, lostDisk -> lostDisk.holds(position));
          return isQuorum(configuration, counting);
        });
  }

  /**
   * Returns true if the peers that still have all their data form a quorum of the given
   * configuration.
   */
  boolean hasQuorum(Configuration configuration) {
    return isQuorum(
        configuration,
        countablePeers(
            configuration,
            intact(Stream.concat(disks.peers().stream(), configuration.peers().stream()))));
  }

  /**
   * Returns true if so many peers have lost their disk or the end of their log that the remaining
   * peers are not a quorum of any configuration that is in use or may be used again.
   */
  boolean hasLostQuorumPermanently() {
    var inUse = inUse(disks.peers()).toList();
    return !inUse.isEmpty() && inUse.stream().noneMatch(this::canElect);
  }

  /**
   * Returns true if the peers that are still allowed to vote form a quorum of the configuration. A
   * peer that has lost the end of its log must not vote until a leader has sent it the missing
   * entries, whereas a peer that has lost only its snapshot still votes.
   */
  private boolean canElect(Configuration configuration) {
    var complete = configuration.peers().stream().filter(peer -> !disks.of(peer).isIncomplete());
    return isQuorum(configuration, countablePeers(configuration, complete));
  }

  /**
   * Returns true if the group can lose the disk of {@code victim} without losing committed entries.
   * This requires that:
   *
   * <ul>
   *   <li>the other undamaged peers form a quorum of every configuration that is in use or may be
   *       used again,
   *   <li>each such configuration in which the victim is a voter records the victim's incarnation,
   *       so that the group will notice the new disk, and
   *   <li>the victim is not the last founding member (peer of the initial configuration) whose disk
   *       shows that the group exists. The founding members could bootstrap a second group if all
   *       of their disks were empty. See {@link DiskModels#isFounderThatHadData}.
   * </ul>
   */
  boolean canLoseDisk(PeerId victim) {
    var remaining = disks.peers().stream().filter(peer -> !peer.equals(victim)).toList();
    return inUse(remaining)
            .allMatch(configuration ->
                isQuorum(configuration, countablePeers(configuration, intact(remaining.stream())))
                    && (!configuration.isVoter(victim)
                        || configuration.incarnationOf(victim).isPresent()))
        && (!disks.isFounderThatHadData(victim)
            || remaining.stream().anyMatch(disks::isFounderThatHadData));
  }

  /**
   * Returns the configurations that are in use or may be used again. A peer returns to an earlier
   * configuration if the uncommitted entry of a later one is truncated. The result therefore
   * consists of the configurations on the disks of {@code peers} from the commit index on, and the
   * configurations after the commit index that a peer has used but may not have stored yet.
   */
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
   * Checks a change to a peer's Raft state, such as appended log entries, that has become durable
   * on the peer's disk. The peers may bootstrap only one group, although a {@code GroupForced}
   * event, which is written for example by a loss-of-quorum recovery, may introduce another group
   * id. Each configuration in a log must be a legal transition from the previous configuration.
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
   * Checks each configuration entry that a leader has created and sends for the first time. The
   * leader may start a membership change only after it has committed both the previous
   * configuration and an entry of its own term.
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
