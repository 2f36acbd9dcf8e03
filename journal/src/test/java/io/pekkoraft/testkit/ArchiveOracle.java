package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.recovery.archive.SimulatedArchive;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Checks the archive (the continuous backup for point-in-time recovery) during a simulation. Each
 * time that a node has reported as restorable must stay restorable for the retention period, and a
 * restore to that time must contain exactly the writes that were committed up to then. The checks
 * are valid only if the clocks of the simulated hosts are correct.
 */
final class ArchiveOracle {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Hosts hosts;
  private final SimulatedArchive archive;
  private final Duration retention;

  /** The batches of each group, in their order. */
  private final Map<Integer, List<Committed>> batches = new TreeMap<>();

  private final NavigableSet<Instant> shown = new TreeSet<>();

  private record Committed(Mutations changes, Instant time) {}

  /** Create it before the hosts start. */
  ArchiveOracle(Hosts hosts, SimulatedArchive archive, Duration retention) {
    this.hosts = hosts;
    this.archive = archive;
    this.retention = retention;
    hosts
        .commitOracle()
        .onBatch((group, changes) -> batchesOf(group).add(new Committed(changes, now())));
    poll();
  }

  private List<Committed> batchesOf(int group) {
    return batches.computeIfAbsent(group, it -> new ArrayList<>());
  }

  Instant now() {
    return Instant.ofEpochMilli(hosts.host(1).process().wallMicros() / 1000);
  }

  private void poll() {
    hosts.later(POLL_INTERVAL, this::poll);
    hosts.running().forEach(host -> host.archiveStatus().newest().ifPresent(shown::add));
  }

  /** The newest time that any node has shown. */
  Optional<Instant> newestShown() {
    return Optional.ofNullable(shown.floor(Instant.MAX));
  }

  /** As if all disks were lost now. It restores the newest time, and one other. */
  void check() {
    shown.headSet(now().minus(retention)).clear();
    var ranges = archive.archive().planner().ranges();
    for (var time : shown) {
      assertThat(ranges).as("the ranges for the shown %s", time).anyMatch(it -> it.contains(time));
    }
    if (!shown.isEmpty()) {
      requireExact(shown.last());
      requireExact(hosts.anyOf(List.copyOf(shown)));
    }
  }

  private void requireExact(Instant time) {
    SimulatedArchive.Restored restored;
    try {
      restored = archive.restore(time);
    } catch (BackupException e) {
      throw new AssertionError("The shown " + time + " can't be restored: " + e.getMessage(), e);
    }
    for (var group = 0; group < hosts.groups(); group++) {
      var all = batchesOf(group);
      var whole = restored.lastBatches().get(group).intValue();
      var expected = new HashMap<Bytes, Bytes>();
      for (var index = 0; index < all.size(); index++) {
        var batch = all.get(index);
        var taken = index < whole ? batch.changes() : partOf(batch.changes(), restored.offset());
        requireCutAt(time, batch, taken);
        taken.forEach(
            (key, value) -> expected.put(Bytes.wrap(key), Bytes.wrap(value)),
            key -> expected.remove(Bytes.wrap(key)));
      }
      var actual = contentOf(restored.groups().get(group));
      var wrongKeys =
          Stream.concat(actual.keySet().stream(), expected.keySet().stream())
              .distinct()
              .filter(key -> !Objects.equals(actual.get(key), expected.get(key)))
              .map(key -> HexFormat.of().formatHex(key.toArray()));
      assertThat(wrongKeys)
          .as("the wrong keys of group %d, restored to %s after batch %d", group, time, whole)
          .isEmpty();
    }
  }

  /** The writes of a batch up to an offset. The last of them becomes the group's last offset. */
  private static Mutations partOf(Mutations batch, long offset) {
    var part = batch.through(offset);
    var changes = Mutations.builder().addAll(part);
    part.writeMarkers().forEach(write -> WriterHandover.putLastOffset(changes, write.last()));
    return changes.build();
  }

  /** A write gets its timestamp before it is committed. */
  private static void requireCutAt(Instant time, Committed batch, Mutations taken) {
    var restored = taken.writeMarkers();
    for (var write : batch.changes().writeMarkers()) {
      if (!restored.contains(write) && batch.time().isBefore(time)) {
        throw new AssertionError("A restore to " + time + " lacks a write of " + batch.time());
      } else if (restored.contains(write)
          && write.time().instant().isAfter(time.plus(ClusterClock.MAX_SKEW))) {
        throw new AssertionError("A restore to " + time + " has a write of " + write.time());
      }
    }
  }

  private static Map<Bytes, Bytes> contentOf(ReadHandle handle) {
    var content = new HashMap<Bytes, Bytes>();
    handle.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> {
          content.put(Bytes.wrap(key), Bytes.wrap(value));
          return true;
        });
    return content;
  }
}
