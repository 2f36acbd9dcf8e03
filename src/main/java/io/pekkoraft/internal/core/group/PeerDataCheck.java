package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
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
  private static final String USE_FORMER_SETTINGS =
      "Start the node with its former pekko-raft.wal.journal-plugin-id, database,"
          + " pekko-raft.data-dir and pekko-raft.snapshots.dir. A restored directory needs an empty"
          + " database.";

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
      check.requireNoExternalLog();
      if (!embedded.exists()) {
        check.requireOnly(Set.of(), Optional.empty());
      }
    } else if (embedded.exists()) {
      check.recovered(embedded.moveIfRestored(settings, check));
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
    requireNoExternalLog();
    var identity = journal.identity().filter(PeerIdentity::hasGroup);
    if (identity.isEmpty()) {
      requireNoEmbeddedLog();
      requireOnly(Set.of(), Optional.of(journal));
      return;
    }
    // A peer that was forced into a new group keeps the snapshot file of an earlier group.
    var own = new HashSet<GroupId>();
    own.add(identity.get().group());
    own.add(identity.get().formerGroup());
    journal
        .snapshot()
        .flatMap(meta -> SnapshotDirectory.header(directory, meta.id()))
        .ifPresent(header -> own.add(groupOf(header)));
    requireOnly(own, Optional.of(journal));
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

  /** The embedded journal may hold an outdated log of the same group; see {@link EmbeddedLog}. */
  private void requireNoExternalLog() {
    if (PeerStorage.usesEmbeddedJournal(settings)) {
      marker()
          .ifPresent(marker -> {
            throw foreignData("another journal", useJournal(marker.pluginId()));
          });
    }
  }

  private void requireOnly(Set<GroupId> own, Optional<Recovered> journal) {
    var marker = marker().filter(it -> !own.contains(it.group()));
    if (marker.isPresent()) {
      var pluginId = marker.get().pluginId();
      throw foreignData(
          unknown(marker.get().group()),
          pluginId.equals(settings.wal().journalPluginId())
              ? "Connect that journal to the database that this peer used before."
              : useJournal(pluginId));
    }
    try {
      for (var item : SnapshotDirectory.list(directory)) {
        if (!item.isCommitted()) {
          continue;
        }
        var header = item.id().flatMap(id -> SnapshotDirectory.header(directory, id));
        // A member of a group deals with its corrupt snapshots itself.
        if (header.isEmpty() && own.isEmpty()) {
          throw foreignData(
              "an unknown group, whose snapshot " + item.file().getFileName() + " can't be read",
              USE_FORMER_SETTINGS);
        }
        var foreign = header.filter(it -> !own.contains(groupOf(it)) && !isLeftover(it, journal));
        if (foreign.isPresent()) {
          throw foreignData(unknown(groupOf(foreign.get())), USE_FORMER_SETTINGS);
        }
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /**
   * Returns true if a loss-of-quorum recovery of this journal has left the snapshot behind. A
   * recovery commits the first snapshot of the new group before the journal names that group, and
   * leaves the older snapshots until the peer starts. It keeps the peer's incarnation, or uses the
   * new group's id as the incarnation if the journal is empty.
   */
  private boolean isLeftover(SnapshotMeta header, Optional<Recovered> journal) {
    var owner = groupOf(header);
    var members = ConfigurationFormat.decode(owner, header.configuration());
    var incarnation = members.configuration().incarnationOf(peer);
    var index = header.position().index();
    if (index.value() == 1 && incarnation.equals(Optional.of(Incarnation.of(owner.value())))) {
      return true;
    }
    var isFirst = members.version().equals(index);
    return journal
        .filter(it -> isFirst || it.base().index().isAtLeast(index))
        .flatMap(Recovered::identity)
        .filter(it -> incarnation.equals(Optional.of(it.incarnation())))
        .isPresent();
  }

  private static GroupId groupOf(SnapshotMeta header) {
    return ConfigurationFormat.groupOf(header.configuration());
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

  private static String unknown(GroupId owner) {
    return "the group with id " + owner + ", of which that journal has no record";
  }

  private IllegalStateException foreignData(String owner, String advice) {
    return refusal(
        "["
            + directory
            + "] belongs to "
            + owner
            + ". "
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
