package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.LoggerFactory;

/**
 * Refuses to start a peer whose journal does not belong to the peer's other data. After a change of
 * the journal plugin, the database or the directories, the peer would otherwise take its empty
 * journal for a first start, serve an empty state, and delete the snapshots of its real group.
 *
 * <p>Three things show which group a peer has belonged to: the headers of its snapshots, its events
 * in the embedded journal, and the file {@value #MARKER} in its snapshot directory. Only a peer
 * with an external journal writes that file, because it may leave no other trace on the node.
 *
 * <p>The methods block.
 */
public final class PeerDataCheck implements PeerPersistence.Guard {
  private static final String MARKER = "journal";

  private final ActorSystem<?> system;
  private final String group;
  private final PeerId peer;
  private final PeerSettings settings;
  private final Path directory;
  private final ChecksummedFile markerFile;

  /** Records that the journal plugin {@code pluginId} holds the peer's log of {@code group}. */
  private record Marker(GroupId group, String pluginId) {
    static Marker parse(String text) {
      var words = text.split(" ", 2);
      return new Marker(GroupId.of(Long.parseUnsignedLong(words[0], 16)), words[1]);
    }

    String text() {
      return Long.toHexString(group.value()) + " " + pluginId;
    }
  }

  private PeerDataCheck(ActorSystem<?> system, String group, PeerId peer, PeerSettings settings) {
    this.system = system;
    this.group = group;
    this.peer = peer;
    this.settings = settings;
    this.directory = PeerStorage.snapshotDirectory(group, peer, settings).toAbsolutePath();
    this.markerFile = new ChecksummedFile(directory.resolve(MARKER));
  }

  /** Returns the check that runs whenever the peer has read its journal. */
  static PeerPersistence.Guard of(
      ActorSystem<?> system, String group, PeerId peer, PeerSettings settings) {
    return isNeeded(system, settings)
        ? new PeerDataCheck(system, group, peer, settings)
        : PeerPersistence.Guard.NONE;
  }

  private static boolean isNeeded(ActorSystem<?> system, PeerSettings settings) {
    return SimulatedRuntime.of(system).isEmpty() && !PeerStorage.usesJournalInMemory(settings);
  }

  /**
   * Runs the check before a peer of a plain group is spawned, so that a refusal reaches the caller,
   * and {@linkplain EmbeddedLog#moveIfRestored moves a restored log} to the configured journal. An
   * external journal is read here only if the embedded journal competes with it, so that an
   * ordinary start does not wait for a database.
   *
   * @throws IllegalStateException if the peer must not start
   */
  public static void beforeSpawn(
      ActorSystem<?> system, String group, PeerId peer, PeerSettings settings) {
    if (!isNeeded(system, settings)) {
      return;
    }
    var check = new PeerDataCheck(system, group, peer, settings);
    var embedded = new EmbeddedLog(system, group, peer);
    if (PeerStorage.usesEmbeddedJournal(settings)) {
      if (!embedded.exists()) {
        check.requireOnly(Set.of());
      }
    } else if (check.marker().isEmpty() && embedded.exists()) {
      check.recovered(embedded.moveIfRestored(settings));
    }
  }

  /**
   * Checks that no peer of {@code group} has its only log in the embedded journal while another
   * journal is configured.
   *
   * @throws IllegalStateException if there is such a peer
   */
  public static void requireLogsInConfiguredJournal(
      ActorSystem<?> system, String group, PeerSettings settings) {
    if (isNeeded(system, settings) && !PeerStorage.usesEmbeddedJournal(settings)) {
      for (var peer : EmbeddedLog.peersOf(system, group)) {
        var check = new PeerDataCheck(system, group, peer, settings);
        if (check.marker().isEmpty()) {
          check.recovered(PeerStorage.readJournal(system, group, peer, settings));
        }
      }
    }
  }

  @Override
  public void recovered(Recovered journal) {
    var identity = journal.identity().filter(PeerIdentity::hasGroup);
    if (identity.isEmpty()) {
      requireNoEmbeddedLog();
      requireOnly(Set.of());
      return;
    }
    // A peer that was forced into a new group keeps the snapshot file of an earlier group.
    var own = new HashSet<GroupId>();
    own.add(identity.get().group());
    own.add(identity.get().formerGroup());
    journal.snapshot().map(SnapshotMeta::id).flatMap(this::groupOf).ifPresent(own::add);
    requireOnly(own);
    joined(identity.get().group());
  }

  @Override
  public void joined(GroupId id) {
    var marker = new Marker(id, settings.wal().journalPluginId());
    if (PeerStorage.usesEmbeddedJournal(settings) || marker().equals(Optional.of(marker))) {
      return;
    }
    try {
      DataDirectory.create(directory);
      markerFile.write(marker.text());
    } catch (IOException e) {
      // A full disk must not stop a peer whose log is elsewhere. The next start tries again.
      LoggerFactory.getLogger(PeerDataCheck.class)
          .warn("The file [{}] can't be written: {}. Check the disk.", markerFile.path(), "" + e);
    }
  }

  private void requireNoEmbeddedLog() {
    if (!PeerStorage.usesEmbeddedJournal(settings)
        && new EmbeddedLog(system, group, peer).exists()) {
      throw refusal(
          "its log is in the embedded journal in ["
              + Path.of(DataDirectory.of(system)).toAbsolutePath()
              + "]. "
              + useJournal(PeerSettings.Wal.EMBEDDED));
    }
  }

  private void requireOnly(Set<GroupId> own) {
    var marker = marker().filter(it -> !own.contains(it.group()));
    if (marker.isPresent()) {
      var pluginId = marker.get().pluginId();
      throw foreignData(
          marker.get().group(),
          pluginId.equals(settings.wal().journalPluginId())
              ? "Connect that journal to the database that this peer used before."
              : useJournal(pluginId));
    }
    try {
      for (var item : SnapshotDirectory.list(directory)) {
        var owner = item.id().filter(_ -> item.isCommitted()).flatMap(this::groupOf);
        if (owner.isPresent() && !own.contains(owner.get())) {
          throw foreignData(
              owner.get(),
              "Start the node with its former pekko-raft.wal.journal-plugin-id, database,"
                  + " pekko-raft.data-dir and pekko-raft.snapshots.dir. A restored directory needs"
                  + " an empty database.");
        }
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** Returns the group in the header of a snapshot, or empty if the header can't be read. */
  private Optional<GroupId> groupOf(SnapshotId id) {
    return SnapshotDirectory.header(directory, id)
        .map(meta -> ConfigurationFormat.groupOf(meta.configuration()));
  }

  private Optional<Marker> marker() {
    try {
      return markerFile.path().toFile().exists()
          ? markerFile.read().map(Marker::parse)
          : Optional.empty();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static String useJournal(String pluginId) {
    return "Set pekko-raft.wal.journal-plugin-id = \"" + pluginId + "\".";
  }

  private IllegalStateException foreignData(GroupId owner, String advice) {
    return refusal(
        "["
            + directory
            + "] belongs to the group with id "
            + owner
            + ", of which that journal has no record. "
            + advice
            + " If that data is no longer needed, move that directory away.");
  }

  private IllegalStateException refusal(String reason) {
    return new IllegalStateException(
        "Peer "
            + group
            + "/"
            + peer
            + " does not start with the journal "
            + settings.wal().journalPluginId()
            + ", and has changed nothing: "
            + reason);
  }

  private UncheckedIOException unreadable(IOException cause) {
    return new UncheckedIOException(
        "["
            + directory
            + "] can't be read: "
            + cause
            + ". Check the disk. If only the file `"
            + MARKER
            + "` is damaged, remove it.",
        cause);
  }
}
