package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.group.SnapshotDirectories;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.scrub.ScrubPosition.TablePlace;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Defines the checks that make up one pass of the {@link Scrub} on this node, and acts on their
 * results, for example by updating the {@link ScrubStatus}. A pass is one background verification
 * of all the node's stored data.
 *
 * <p>Each check is identified by a name. The check {@code wal} verifies the node's write-ahead log,
 * and {@code snapshots} verifies its Raft snapshots. Each replica of the event store normally has
 * two more checks, whose names start with its group and its peer. For peer {@code s1} of group
 * {@code events-0}, {@code events-0/s1 files} verifies the checksums of the replica's files, and
 * {@code events-0/s1 keys} compares the replica's data with the replicas on other nodes.
 *
 * @param comparison compares replicas with other nodes. Empty if the node is not part of a cluster,
 *     in which case there are no {@code keys} checks
 */
record NodeChecks(
    ActorSystem<?> system,
    NodeStore store,
    Optional<ReplicaComparison> comparison,
    ScrubPosition position,
    ScrubStatus status) {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);
  private static final String SNAPSHOTS = "snapshots";
  private static final String FILES = " files";
  private static final String KEYS = " keys";

  List<String> names() {
    var names = new ArrayList<>(List.of(ScrubStatus.WAL, SNAPSHOTS));
    store.replicas().forEach(replica -> names.add(replica.name() + FILES));
    names.addAll(comparisons());
    return names;
  }

  /**
   * Returns the names of the checks that compare a local replica with the replicas on other nodes.
   */
  List<String> comparisons() {
    return members().stream().map(replica -> replica.name() + KEYS).toList();
  }

  private List<Replica> members() {
    return comparison
        .map(it -> store.replicas().stream().filter(it::isMember).toList())
        .orElse(List.of());
  }

  /**
   * Starts the check with this name, or returns empty if there is nothing to check. This method
   * implements {@link CheckSequence.Checks#begin}.
   */
  Optional<ScrubCheck> begin(String name) throws IOException {
    if (name.equals(ScrubStatus.WAL)) {
      return WalExtension.scrub(system, this::onWalRepaired)
          .map(it -> new FileCheck(it, this::onWalRead));
    }
    if (name.equals(SNAPSHOTS)) {
      return Optional.of(
          new FileCheck(SnapshotDirectories.get(system).scrub(), this::onSnapshotsRead));
    }
    return find(store.replicas(), FILES, name)
        .map(this::readTables)
        .or(() -> find(members(), KEYS, name).map(this::compareKeys));
  }

  /**
   * Starts the comparison with this name only if its replica was copied from another node and has
   * not been confirmed by a comparison since. Otherwise returns empty. Such a copy needs
   * confirmation because it would repeat any corruption of its source.
   */
  Optional<ScrubCheck> beginIfCopy(String name) {
    return find(members(), KEYS, name).filter(it -> it.stored().isCopy()).map(this::compareKeys);
  }

  private static Optional<Replica> find(List<Replica> replicas, String kind, String name) {
    return replicas.stream().filter(it -> name.equals(it.name() + kind)).findFirst();
  }

  private Instant now() {
    return ClusterClock.get(system).read().instant();
  }

  private ScrubCheck readTables(Replica replica) {
    var start = position.tablesOf(replica, now());
    var scan =
        new TableScan(
            replica,
            start.lastTable(),
            table ->
                position.setTables(
                    replica, new TablePlace(start.databaseNumber(), start.beganMillis(), table)));
    return new FileCheck(
        scan,
        noDamage -> {
          position.endTables(replica);
          if (comparison.isEmpty()) {
            replica.confirm(start.databaseNumber(), Instant.ofEpochMilli(start.beganMillis()));
          }
        });
  }

  private ScrubCheck compareKeys(Replica replica) {
    // The variable "start" includes the number that identifies the replica's current database. If a
    // copy from another node replaces that database during the comparison, the copy has another
    // number, so the result of this comparison does not mark the copy as verified.
    var start = position.keysOf(replica, now());
    return new KeyCheck(
        Bytes.wrap(start.nextKey()),
        from -> comparison.orElseThrow().compare(replica, from, ReplicaComparison.SPAN_BYTES),
        key -> position.setKeys(replica, start.at(key)),
        verdict -> {
          if (verdict == ComparisonResult.SOUND) {
            replica.confirm(start.databaseNumber(), Instant.ofEpochMilli(start.beganMillis()));
          }
          onCompared(replica.group(), verdict);
        });
  }

  private void onCompared(String group, ComparisonResult verdict) {
    if (verdict == ComparisonResult.DISPUTED) {
      if (status.dispute(group)) {
        LOG.error(
            "The replicas of {} differ, and no majority agrees, so none was changed. Any of them"
                + " may be the one with the correct data. See `pekko-raft ctl status`.",
            group);
      }
    } else if (verdict != ComparisonResult.UNKNOWN) {
      status.endDisputes(group::equals);
    }
  }

  /**
   * Clears the reported disputes (replicas that differ without a majority) for groups that no
   * longer have a replica on this node. No later check on this node would clear them.
   */
  void forgetFormerReplicas() {
    if (!status.disputed().isEmpty()) {
      var groups = members().stream().map(Replica::group).toList();
      status.endDisputes(group -> !groups.contains(group));
    }
  }

  private void onWalRepaired(String damage) {
    status.found();
    LOG.error("The scrub has repaired the WAL: {}. Check this node's disk.", damage);
  }

  private void onWalRead(Optional<String> damage) {
    report(
        ScrubStatus.WAL,
        damage.map(it ->
            "The node's WAL is damaged, so the node would fail to start if it were restarted"
                + " now: "
                + it
                + ". The peers on this node are taking snapshots, so that the damaged WAL"
                + " segment can be deleted. If the damage is still reported after 15 minutes,"
                + " make a backup, and replace the node without stopping it first."));
    if (damage.isPresent()) {
      SnapshotDirectories.get(system).renewAll();
    }
  }

  private void onSnapshotsRead(Optional<String> damage) {
    report(SNAPSHOTS, damage.map(it -> "A peer replaces its damaged snapshot: " + it));
  }

  private void report(String subject, Optional<String> damage) {
    if (status.update(subject, damage)) {
      LOG.error("The scrub has found damage on this node. {}", damage.orElseThrow());
    }
  }

  /**
   * Returns an estimate of the number of bytes that a whole scrub pass counts against the scrub's
   * rate limit.
   */
  long bytesOfPass() {
    var peers = members().stream().mapToInt(it -> comparison.orElseThrow().peersOf(it).size());
    return store.scrubBytes(peers.max().orElse(0));
  }
}
