package io.pekkoraft.internal.group;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.files.FileScan;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.raft.protocol.SelfMessage;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.transport.PeerKey;
import io.pekkoraft.protocol.ClientMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Takes snapshots of the peers in this actor system and opens them, for backups; also checks their
 * files. Thread-safe.
 */
public final class LocalSnapshots implements Extension {
  private static final ExtensionKey<LocalSnapshots> ID = new ExtensionKey<>(LocalSnapshots::new);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

  private final ActorSystem<?> system;
  private final Map<PeerKey, Path> directories = new ConcurrentHashMap<>();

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

  private LocalSnapshots(ActorSystem<?> system) {
    this.system = system;
  }

  public static LocalSnapshots get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  void register(String group, PeerId peer, PeerSettings settings) {
    directories.put(new PeerKey(group, peer), PeerStorage.snapshotDirectory(group, peer, settings));
  }

  void unregister(String group, PeerId peer) {
    directories.remove(new PeerKey(group, peer));
  }

  /** The groups with a peer in this actor system, even if that peer has failed. */
  public SortedSet<String> groups() {
    return Stream.of(PeerRegistry.get(system).running(), ExpectedPeers.get(system).all())
        .flatMap(Set::stream)
        .map(PeerKey::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * The status of a leader whose quorum knows of no later term. Its last index includes all entries
   * that were committed before this call. Blocks.
   *
   * @throws SnapshotException if there is no such leader now
   */
  public RaftStatus confirmedLeader(String group) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    var statuses = statuses(peers, peers.all());
    var leader = GroupPeers.leaderAmong(statuses).orElseThrow(() -> noLeader(group));
    var supporters =
        statuses.stream()
            .filter(status -> status.term().equals(leader.term()))
            .map(RaftStatus::id)
            .collect(Collectors.toSet());
    if (!leader.configuration().configuration().isQuorum(supporters)) {
      throw noLeader(group);
    }
    return leader;
  }

  private static SnapshotException noLeader(String group) {
    return new SnapshotException(
        "Group " + group + " has no leader with a quorum. Check that its nodes are running.");
  }

  private static List<RaftStatus> statuses(GroupPeers group, List<PeerId> peers) {
    var requests = peers.stream().map(peer -> group.status(peer, STATUS_TIMEOUT)).toList();
    return requests.stream().flatMap(reply -> reply.toCompletableFuture().join().stream()).toList();
  }

  /**
   * Takes a snapshot that includes the entry at {@code barrier}. Blocks.
   *
   * @throws RuntimeException if no peer on this node can do so now
   */
  public Taken take(String group, LogIndex barrier) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    var registry = PeerRegistry.get(system);
    var local =
        peers.all().stream().filter(peer -> registry.find(group, peer).isPresent()).toList();
    var status =
        statuses(peers, local).stream()
            .filter(each -> each.lastApplied().isAtLeast(barrier))
            .findFirst()
            .orElseThrow(
                () ->
                    new SnapshotException(
                        "No peer of group "
                            + group
                            + " on this node has applied the log up to index "
                            + barrier
                            + ". Send the command to another node."));
    LogPosition position =
        peers
            .ask(status.id(), ClientMessage.TakeSnapshot::new, SNAPSHOT_TIMEOUT)
            .toCompletableFuture()
            .join();
    if (!position.index().isAtLeast(barrier)) {
      throw new SnapshotException("Peer " + status.id() + " of group " + group + " has restarted.");
    }
    var directory = directories.get(new PeerKey(group, status.id()));
    var meta = SnapshotDirectory.check(directory, newestFrom(position, directory));
    var voters = status.configuration().configuration().voters();
    return new Taken(
        meta, SnapshotDirectory.open(directory, meta.id()), voters, local.containsAll(voters));
  }

  /**
   * Reads a part of a snapshot that {@link #take} has taken. Blocks.
   *
   * @throws SnapshotException if a later snapshot has replaced it
   */
  public Bytes read(String group, PeerId peer, SnapshotId id, long offset, int maxBytes) {
    var directory =
        Optional.ofNullable(directories.get(new PeerKey(group, peer)))
            .orElseThrow(
                () ->
                    new SnapshotException(
                        "Peer " + peer + " of group " + group + " has left this node."));
    try (var file = SnapshotDirectory.open(directory, id)) {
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

  /** A scan of the snapshot files of all running peers. A peer replaces a damaged one. Blocks. */
  public FileScan scrub() throws IOException {
    var files = new ArrayList<SnapshotScan.File>();
    for (var entry : directories.entrySet()) {
      var peer = PeerRegistry.get(system).find(entry.getKey().group(), entry.getKey().peer());
      for (var item : SnapshotDirectory.list(entry.getValue())) {
        if (peer.isPresent() && item.isCommitted()) {
          files.add(
              new SnapshotScan.File(item, () -> peer.get().tell(new SelfMessage.FileDamaged())));
        }
      }
    }
    return new SnapshotScan(files);
  }

  /** Lets all running peers take a snapshot, so that they need no older record of the WAL. */
  public void supersedeWal() {
    for (var key : directories.keySet()) {
      PeerRegistry.get(system)
          .find(key.group(), key.peer())
          .ifPresent(peer -> peer.tell(new SelfMessage.FileDamaged()));
    }
  }
}
