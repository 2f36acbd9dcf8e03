package io.pekkoraft.tool.cli;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.group.JournalEditor;
import io.pekkoraft.internal.raft.persistence.PeerEvent;
import io.pekkoraft.internal.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.raft.wal.WalExtension;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.LoggerFactory;

/** Writes to the journal of a node that is not running. */
final class OfflineJournal implements AutoCloseable {
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(10);

  private final Path directory;
  private final ActorSystem<Void> system;

  OfflineJournal(Path directory) {
    this.directory = directory;
    var config =
        ConfigFactory.parseMap(
                Map.of("pekko-raft.data-dir", directory.toString(), "pekko.loglevel", "WARNING"))
            .withFallback(ConfigFactory.load());
    // SLF4J prints warnings if the actor system's threads log while it initializes.
    LoggerFactory.getILoggerFactory();
    this.system = ActorSystem.create(Behaviors.empty(), "offline-journal", config);
  }

  /** Appends events to a peer's journal, after which the peer counts as complete. */
  void appendAsComplete(PeerName peer, List<PeerEvent> events) {
    var store =
        new PeerPersistence(
                PeerPersistence.persistenceId(peer.group(), PeerId.of(peer.peer())),
                "pekko-raft.local-journal",
                0)
            .factory(() -> WalExtension.lastLoss(system));
    var stored = JournalEditor.edit(system, store, recovered -> events);
    try {
      stored.orTimeout(WRITE_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      var reason =
          e.getCause() instanceof TimeoutException
              ? "no write was confirmed within " + WRITE_TIMEOUT.toMinutes() + " minutes"
              : e.getCause().toString();
      throw new CommandException(
          ExitCode.FAILED,
          "The journal in ["
              + directory
              + "] can't be written: "
              + reason
              + ". Check the permissions of its files and the free space of the disk, and repeat"
              + " the command.");
    }
  }

  /** See {@link WalExtension#acceptLoss}. */
  void acceptLossOfActors() {
    WalExtension.acceptLoss(system);
  }

  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
