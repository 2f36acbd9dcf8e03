package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.FileScan;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.PeerFiles;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.core.raft.snapshotfile.StateStorage;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Records where each peer of this actor system keeps its snapshot files. This lets a backup and the
 * scrub (the background check of stored data for corruption) read the files without occupying the
 * peer's actor. They read only committed snapshots, whose files have been written completely and
 * durably.
 *
 * <p>A peer is registered when it is created, and is unregistered when its stored data is deleted.
 * This class is thread-safe.
 */
public final class SnapshotDirectories implements Extension {
  private static final ExtensionKey<SnapshotDirectories> ID =
      new ExtensionKey<>(SnapshotDirectories::new);

  private final ActorSystem<?> system;
  private final Map<PeerKey, Path> directories = new ConcurrentHashMap<>();

  /** The peers of a {@code DiskStateMachine}, whose snapshots in effect lack the state. */
  private final Set<PeerKey> exporting = ConcurrentHashMap.newKeySet();

  private SnapshotDirectories(ActorSystem<?> system) {
    this.system = system;
  }

  public static SnapshotDirectories get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  void register(String group, PeerId peer, PeerSettings settings, boolean exports) {
    if (exports) {
      exporting.add(new PeerKey(group, peer));
    } else {
      exporting.remove(new PeerKey(group, peer));
    }
    directories.put(new PeerKey(group, peer), PeerStorage.snapshotDirectory(group, peer, settings));
  }

  void unregister(String group, PeerId peer) {
    directories.remove(new PeerKey(group, peer));
    exporting.remove(new PeerKey(group, peer));
  }

  /** Returns true if a backup has to ask the peer for an export instead of a snapshot. */
  boolean exports(String group, PeerId peer) {
    return exporting.contains(new PeerKey(group, peer));
  }

  /**
   * Returns read access to the committed snapshots of a peer, or to its {@link #exports}.
   *
   * @throws SnapshotException if the peer is not registered
   */
  CommittedSnapshots of(String group, PeerId peer) {
    var directory = directories.get(new PeerKey(group, peer));
    if (directory == null) {
      throw new SnapshotException("Peer " + peer + " of group " + group + " has left this node.");
    }
    var exports = exports(group, peer);
    return SimulatedRuntime.of(system)
        .map(simulated -> simulated.snapshotsOf(group, peer).get())
        .map(all -> (CommittedSnapshots) (exports ? ((PeerFiles) all).states().exports() : all))
        .orElseGet(
            () -> new InDirectory(exports ? directory.resolve(StateStorage.EXPORTS) : directory));
  }

  private record InDirectory(Path directory) implements CommittedSnapshots {
    @Override
    public Optional<SnapshotMeta> newest() {
      try {
        return SnapshotDirectory.list(directory).stream()
            .filter(item -> item.isCommitted())
            .flatMap(item -> item.id().stream())
            .max(Comparator.naturalOrder())
            .map(id -> SnapshotDirectory.check(directory, id));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public SnapshotStorage.OpenSnapshot read(SnapshotId id) {
      return SnapshotDirectory.open(directory, id);
    }
  }

  /**
   * Returns a scan that verifies the committed snapshot files of all running peers. If the scan
   * finds a corrupt file, it asks the peer that owns the file to replace it with a new snapshot.
   * This method blocks while it lists the files.
   */
  public FileScan scrub() throws IOException {
    var files = new ArrayList<SnapshotScan.File>();
    for (var entry : directories.entrySet()) {
      var peer = PeerRegistry.get(system).find(entry.getKey().group(), entry.getKey().peer());
      for (var item : SnapshotDirectory.list(entry.getValue())) {
        if (peer.isPresent() && item.isCommitted()) {
          files.add(
              new SnapshotScan.File(item, () -> peer.get().tell(new SelfMessage.RenewSnapshot())));
        }
      }
    }
    return new SnapshotScan(files);
  }

  /**
   * Asks all running peers to take a new snapshot, so that they no longer need their older log
   * entries. The scrub calls this method when it finds corruption that it cannot repair in the
   * node's write-ahead log, which stores these entries on disk.
   */
  public void renewAll() {
    for (var key : directories.keySet()) {
      PeerRegistry.get(system)
          .find(key.group(), key.peer())
          .ifPresent(peer -> peer.tell(new SelfMessage.RenewSnapshot()));
    }
  }
}
