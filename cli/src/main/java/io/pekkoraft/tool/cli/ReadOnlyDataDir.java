package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.wal.ReadOnlyWal;
import io.pekkoraft.internal.core.raft.wal.WalException;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import java.nio.file.Path;
import java.util.List;

/**
 * The data directory of a stopped node, opened for reading. If the directory has a lock file, this
 * object holds that lock, so that no node can start in the directory until this object is closed.
 *
 * @param snapshots the directory that contains the snapshot directories of the peers
 * @param wal the node's journal (write-ahead log)
 */
record ReadOnlyDataDir(Path path, Path snapshots, ReadOnlyWal wal) implements AutoCloseable {
  static final String SNAPSHOTS_HELP =
      "The snapshot directory of the node (pekko-raft.snapshots.dir). Default: the subdirectory"
          + " `snapshots` of the data directory.";

  /**
   * Opens a data directory, and locks it if it has a lock file.
   *
   * @param snapshots the snapshot directory, or null for the default location inside the data
   *     directory
   * @throws CommandException if the journal cannot be opened, for example because it is missing or
   *     in use
   */
  static ReadOnlyDataDir open(Path path, Path snapshots) {
    try {
      return new ReadOnlyDataDir(
          path, snapshots == null ? defaultSnapshots(path) : snapshots, ReadOnlyWal.open(path));
    } catch (WalException.NotOpened e) {
      var subdirectory = path.resolve("journal");
      var hint = ReadOnlyWal.exists(subdirectory) ? " Did you mean [" + subdirectory + "]?" : "";
      throw new CommandException(ExitCode.FAILED, sentence(e.getMessage()) + hint);
    }
  }

  static Path defaultSnapshots(Path dataDir) {
    return dataDir.resolve("snapshots");
  }

  private static String sentence(String text) {
    return Character.toUpperCase(text.charAt(0))
        + text.substring(1)
        + (text.endsWith(".") ? "" : ".");
  }

  /** Returns the peers in the journal, including those whose events have all been deleted. */
  List<PeerName> peers() {
    return wal.persistenceIds().stream().flatMap(id -> PeerName.of(id).stream()).toList();
  }

  void read(PeerName peer, PeerEventListener listener) {
    wal.read(PeerPersistence.persistenceId(peer.group(), peer.id()), listener);
  }

  @Override
  public void close() {
    wal.close();
  }
}
