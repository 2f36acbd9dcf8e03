package io.pekkoraft.internal.core.group;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.protocol.ClientMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Gets a backup the snapshot of a group from a peer in this actor system. Thread-safe.
 *
 * <p>The peer's latest snapshot may be hours old, and the peer may be a follower that is behind. So
 * the backup first learns a <em>barrier</em> from the {@link ConfirmedLeader}, say index 100. A
 * peer that has applied index 100 then takes a new snapshot, and the backup reads that file.
 */
public final class LocalSnapshots {
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

  private final ActorSystem<?> system;
  private final SnapshotDirectories directories;

  /**
   * A snapshot that stays readable until its content is closed.
   *
   * @param isLocal whether all voters run in this actor system
   */
  public record Taken(
      SnapshotMeta meta,
      SnapshotStorage.OpenSnapshot content,
      SortedSet<PeerId> voters,
      boolean isLocal) {}

  public LocalSnapshots(ActorSystem<?> system) {
    this.system = system;
    this.directories = SnapshotDirectories.get(system);
  }

  /** The groups with a peer in this actor system, even if that peer has failed. */
  public SortedSet<String> groups() {
    return Stream.of(PeerRegistry.get(system).running(), ExpectedPeers.get(system).all())
        .flatMap(Set::stream)
        .map(PeerKey::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Takes a snapshot that includes the entry at {@code barrier}. Blocks.
   *
   * @throws RuntimeException if no peer on this node can do so now
   */
  public Taken take(String group, LogIndex barrier) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    var local = peers.all().stream().filter(peers::isLocal).toList();
    var status =
        peers.awaitStatuses(local, ConfirmedLeader.STATUS_TIMEOUT).stream()
            .filter(each -> each.lastApplied().isAtLeast(barrier))
            .findFirst()
            .orElseThrow(() -> behind(group, barrier));
    LogPosition position =
        peers
            .ask(status.id(), ClientMessage.TakeSnapshot::new, SNAPSHOT_TIMEOUT)
            .toCompletableFuture()
            .join();
    if (!position.index().isAtLeast(barrier)) {
      throw new SnapshotException("Peer " + status.id() + " of group " + group + " has restarted.");
    }
    var directory = directories.of(group, status.id());
    var meta = SnapshotDirectory.check(directory, newestFrom(position, directory));
    var voters = status.configuration().configuration().voters();
    return new Taken(
        meta, SnapshotDirectory.open(directory, meta.id()), voters, local.containsAll(voters));
  }

  private static SnapshotException behind(String group, LogIndex barrier) {
    return new SnapshotException(
        "No peer of group "
            + group
            + " on this node has applied the log up to index "
            + barrier
            + ". Send the command to another node.");
  }

  /**
   * Reads a part of a snapshot that {@link #take} has taken. Blocks.
   *
   * @throws SnapshotException if a later snapshot has replaced it
   */
  public Bytes read(String group, PeerId peer, SnapshotId id, long offset, int maxBytes) {
    try (var file = SnapshotDirectory.open(directories.of(group, peer), id)) {
      return file.read(offset, maxBytes);
    }
  }

  /** A later snapshot may have replaced the requested one already. */
  private static SnapshotId newestFrom(LogPosition position, Path directory) {
    try {
      return SnapshotDirectory.list(directory).stream()
          .filter(item -> item.isCommitted())
          .flatMap(item -> item.id().stream())
          .filter(id -> id.position().index().isAtLeast(position.index()))
          .max(Comparator.naturalOrder())
          .orElseThrow(() -> new SnapshotException("[" + directory + "] has no current snapshot."));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
