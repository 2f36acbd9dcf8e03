package io.pekkoraft.internal.core.group;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.LoggerFactory;

/**
 * A peer's events in the embedded journal, which may exist although another journal is configured.
 * The methods block, and never create the embedded journal.
 */
record EmbeddedLog(ActorSystem<?> system, String group, PeerId peer) {
  /** Returns the peers of {@code group} that have events in the embedded journal. */
  static List<PeerId> peersOf(ActorSystem<?> system, String group) {
    return hasJournal(system)
        ? PeerStorage.peersInEmbeddedJournal(system, group, embedded(system))
        : List.of();
  }

  private static boolean hasJournal(ActorSystem<?> system) {
    return WalExtension.existsIn(Path.of(DataDirectory.of(system)));
  }

  private static PeerSettings embedded(ActorSystem<?> system) {
    var plugin = ConfigFactory.parseMap(Map.of("wal.journal-plugin-id", PeerSettings.Wal.EMBEDDED));
    return PeerSettings.create(plugin.withFallback(DataDirectory.settingsOf(system)));
  }

  boolean exists() {
    return hasJournal(system) && WalExtension.hasEvents(system, persistenceId());
  }

  private String persistenceId() {
    return PeerPersistence.persistenceId(group, peer);
  }

  /**
   * Completes a restore for a peer with an external journal. A restore does not know the
   * application's settings, so it writes to the embedded journal. If the peer has not run since and
   * the configured journal is empty, this method moves the peer's events there.
   *
   * @param guard the check for the configured journal. It records that journal as the peer's before
   *     the events are copied, so that a crash can't leave two usable logs. The next call then
   *     finishes the move
   * @return the content of the configured journal afterwards
   */
  Recovered moveIfRestored(PeerSettings settings, PeerPersistence.Guard guard) {
    var configured = PeerStorage.readJournal(system, group, peer, settings);
    var source = embedded(system);
    var log = PeerStorage.readJournal(system, group, peer, source);
    var events = eventsOfRestore(log);
    // A restore appends one Completeness event. A peer that has run has written further events.
    var stored = WalExtension.stored(system).get(persistenceId());
    if (events.isEmpty() || stored == null || stored.last() > events.size() + 1) {
      return configured;
    }
    if (configured.identity().isEmpty()) {
      guard.recovered(log);
      PeerStorage.await(PeerStorage.editUnchecked(system, group, peer, settings, _ -> events));
    } else if (!configured.identity().equals(log.identity())) {
      return configured;
    }
    PeerStorage.await(PeerStorage.eraseJournal(system, group, peer, source));
    LoggerFactory.getLogger(EmbeddedLog.class)
        .info(
            "Moved the restored log of {}/{} from the embedded journal to {}.",
            group,
            peer,
            settings.wal().journalPluginId());
    return PeerStorage.readJournal(system, group, peer, settings);
  }

  private static List<PeerEvent> eventsOfRestore(Recovered log) {
    var events = new ArrayList<PeerEvent>();
    if (log.snapshot().isPresent() && log.entries().isEmpty()) {
      events.add(
          new PeerEvent.Compacted(
              log.identity().orElseThrow(),
              log.term(),
              log.votedFor(),
              log.leaseNanos(),
              log.snapshot().get(),
              log.base()));
      log.newStart().map(PeerEvent.NewStartDue::new).ifPresent(events::add);
    }
    return events;
  }
}
