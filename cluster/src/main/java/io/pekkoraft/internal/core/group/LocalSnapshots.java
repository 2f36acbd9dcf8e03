package io.pekkoraft.internal.core.group;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ExportForBackup;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/**
 * Obtains an up-to-date snapshot of a group from a peer in this actor system, for use in a backup.
 * This class is thread-safe.
 *
 * <p>The peer's latest snapshot may be hours old, and the peer may be a follower that lags behind.
 * The backup therefore first asks {@link ConfirmedLeader} for a <em>barrier</em>, which is a log
 * index that covers all writes acknowledged so far. If the barrier is index 100, for example, a
 * local peer that has applied index 100 takes a new snapshot, and the backup reads that file.
 */
public final class LocalSnapshots {
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

  private final ActorSystem<?> system;
  private final SnapshotDirectories directories;

  /**
   * A snapshot that was taken for a backup. It can be read through {@code content} until {@code
   * content} is closed.
   *
   * @param isLocal true if all voters of the group run in this actor system
   */
  public record Taken(
      PeerId peer,
      SnapshotMeta meta,
      SnapshotStorage.OpenSnapshot content,
      SortedSet<PeerId> voters,
      boolean isLocal) {}

  public LocalSnapshots(ActorSystem<?> system) {
    this.system = system;
    this.directories = SnapshotDirectories.get(system);
  }

  /**
   * Returns the names of the groups that have a peer in this actor system, even if that peer has
   * failed.
   */
  public SortedSet<String> groups() {
    return Stream.of(PeerRegistry.get(system).running(), ExpectedPeers.get(system).all())
        .flatMap(Set::stream)
        .map(PeerKey::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the id of a group, or {@link GroupId#NONE} if no local peer reports it. */
  public CompletableFuture<GroupId> idOf(String group) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    return peers
        .statuses(
            peers.all().stream().filter(peers::isLocal).toList(), ConfirmedLeader.STATUS_TIMEOUT)
        .thenApply(all -> all.stream().map(RaftStatus::groupId).findFirst().orElse(GroupId.NONE));
  }

  /**
   * Has a local peer take a snapshot that includes the entry at {@code barrier}. The returned
   * future fails if no peer on this node can do so now, for example because no local peer has
   * applied that entry yet.
   */
  public CompletableFuture<Taken> take(String group, LogIndex barrier) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    var local = peers.all().stream().filter(peers::isLocal).toList();
    return peers
        .statuses(local, ConfirmedLeader.STATUS_TIMEOUT)
        .thenApply(statuses ->
            statuses.stream()
                .filter(each -> each.lastApplied().isAtLeast(barrier))
                .findFirst()
                .orElseThrow(() -> behind(group, barrier)))
        .thenCompose(status ->
            request(peers, group, status.id())
                .thenApplyAsync(
                    taken -> open(group, status, barrier, local), RaftDispatchers.clients(system)));
  }

  private CompletionStage<LogPosition> request(GroupPeers peers, String group, PeerId peer) {
    if (!directories.exports(group, peer)) {
      return peers.ask(peer, ClientMessage.TakeSnapshot::new, SNAPSHOT_TIMEOUT);
    }
    var actor =
        PeerRegistry.get(system)
            .find(group, peer)
            .orElseThrow(() -> new SnapshotException("Peer " + peer + " has stopped."));
    return LocalAsk.<RaftMessage, StatusReply<LogPosition>>ask(
            system, actor, ExportForBackup::new, SNAPSHOT_TIMEOUT)
        .thenApply(StatusReply::getValue);
  }

  /**
   * Opens the peer's newest snapshot rather than the snapshot that was just requested, because a
   * newer snapshot may already have replaced the requested one. This method blocks.
   */
  private Taken open(String group, RaftStatus peer, LogIndex barrier, List<PeerId> localPeers) {
    var snapshots = directories.of(group, peer.id());
    var meta =
        snapshots
            .newest()
            .filter(newest -> newest.position().index().isAtLeast(barrier))
            .orElseThrow(() ->
                new SnapshotException(
                    "Peer "
                        + peer.id()
                        + " of group "
                        + group
                        + " has restarted, and has no snapshot up to index "
                        + barrier
                        + "."));
    var voters = peer.configuration().configuration().voters();
    return new Taken(
        peer.id(), meta, snapshots.read(meta.id()), voters, localPeers.containsAll(voters));
  }

  private static SnapshotException behind(String group, LogIndex barrier) {
    return new SnapshotException(
        "No peer of group "
            + group
            + " on this node has applied the log up to index "
            + barrier
            + ". Request the backup from another node.");
  }

  /**
   * Reads a range of bytes from a snapshot that {@link #take} has returned. This method blocks.
   *
   * @throws SnapshotException if a later snapshot has replaced the snapshot {@code id}
   */
  public Bytes read(String group, PeerId peer, SnapshotId id, long offset, int maxBytes) {
    try (var file = directories.of(group, peer).read(id)) {
      return file.read(offset, maxBytes);
    }
  }
}
