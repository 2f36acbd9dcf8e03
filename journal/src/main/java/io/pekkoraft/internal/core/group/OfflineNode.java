package io.pekkoraft.internal.core.group;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.LoggerFactory;

/**
 * Writes to the journal and the snapshots in the data directory ({@code pekko-raft.data-dir}, which
 * holds a node's stored data) of a node that is not running, for example to restore a backup or to
 * recover a group that has lost its quorum. An instance runs a small actor system of its own until
 * it is closed. The methods block.
 */
public final class OfflineNode implements FounderStorage {
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(10);

  private final Path directory;
  private final ActorSystem<Void> system;
  private final PeerSettings settings;

  /**
   * Starts an actor system for the given data directory. The actor system ignores the application's
   * configuration, so that none of the application's components are started.
   */
  public OfflineNode(Path directory) {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko-raft.data-dir",
                    directory.toString(),
                    "pekko.loglevel",
                    "WARNING",
                    "pekko.library-extensions",
                    List.of(),
                    "pekko.coordinated-shutdown.run-by-jvm-shutdown-hook",
                    "off"))
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve();
    // Initialize SLF4J first, because it prints warnings if the actor system's threads log during
    // its initialization.
    LoggerFactory.getILoggerFactory();
    this.directory = directory;
    this.system = ActorSystem.create(Behaviors.empty(), "offline-node", config);
    this.settings = PeerSettings.create(system);
  }

  @Override
  public ActorSystem<?> system() {
    return system;
  }

  @Override
  public void addFounder(
      NewGroup group, PeerId peer, LogPosition position, NewGroup.Content content)
      throws IOException {
    try (var snapshots = PeerStorage.snapshotFilesOf(group.name(), peer, settings).get()) {
      append(group.name(), peer, List.of(group.fromSnapshot(peer, snapshots, position, content)));
    }
  }

  /**
   * Appends events to a peer's journal, and marks the peer as complete. A peer is
   * <em>incomplete</em> if its journal may have lost writes, and it then does not vote. The mark
   * lets such a peer vote again. If {@code events} is empty, the mark is not written.
   *
   * @throws UncheckedIOException if the write fails, or is not confirmed in time
   */
  public void append(String group, PeerId peer, List<PeerEvent> events) {
    edit(group, peer, journal -> events);
  }

  /** Makes a peer the only voter of a new group; see {@link NewGroup#continuing}. */
  public void continueAlone(String group, PeerId peer) {
    edit(
        group,
        peer,
        journal -> NewGroup.continuing(system, group, NewGroup.randomId(), peer, journal));
  }

  private void edit(String group, PeerId peer, Function<Recovered, List<PeerEvent>> edit) {
    var stored = PeerStorage.editUnchecked(system, group, peer, settings, edit);
    try {
      stored.toCompletableFuture().orTimeout(WRITE_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      throw new UncheckedIOException(
          String.format(
              Locale.ROOT,
              "The journal in [%s] can't be written: %s. Check its permissions and the free disk"
                  + " space.",
              directory,
              e.getCause()),
          new IOException(e.getCause()));
    }
  }

  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
