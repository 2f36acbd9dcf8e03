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
 * The checks of a pass, and what follows from their results. They are {@code wal}, {@code
 * snapshots}, and two for each replica, such as {@code events-0/s1 files} and {@code events-0/s1
 * keys}.
 *
 * @param comparison empty without a cluster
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

  /** The names of the checks that compare a replica. */
  List<String> comparisons() {
    return members().stream().map(replica -> replica.name() + KEYS).toList();
  }

  private List<Replica> members() {
    return comparison
        .map(it -> store.replicas().stream().filter(it::isMember).toList())
        .orElse(List.of());
  }

  /** See {@link CheckSequence.Checks#begin}. */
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

  /** Like {@link #begin}, but only for a copy that was not found sound yet. */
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
    // Names the generation that is compared. A copy that replaces it must not be confirmed.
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
                + " may be the sound one. See `pekko-raft ctl status`.",
            group);
      }
    } else if (verdict != ComparisonResult.UNKNOWN) {
      status.endDisputes(group::equals);
    }
  }

  /** No later check would end the dispute about a replica that has left this node. */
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
        damage.map(
            it ->
                "Its WAL is damaged, so it could not start again: "
                    + it
                    + ". Its peers take snapshots to replace the segment. If this lasts for 15"
                    + " minutes, make a backup, and replace the node while it runs."));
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

  /** About what the throttle counts for a whole pass, in bytes. */
  long bytesOfPass() {
    var peers = members().stream().mapToInt(it -> comparison.orElseThrow().peersOf(it).size());
    return store.scrubBytes(peers.max().orElse(0));
  }
}
