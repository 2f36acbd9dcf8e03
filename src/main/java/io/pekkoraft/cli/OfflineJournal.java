package io.pekkoraft.cli;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.cli.DataVerifier.PeerName;
import io.pekkoraft.internal.journal.JournalExtension;
import io.pekkoraft.internal.runtime.JournalEditor;
import io.pekkoraft.internal.storage.RaftStore;
import io.pekkoraft.internal.storage.StoreEvent;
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
                Map.of("pekko-raft.journal.dir", directory.toString(), "pekko.loglevel", "WARNING"))
            .withFallback(ConfigFactory.load());
    // SLF4J prints warnings if the actor system's threads log while it initializes.
    LoggerFactory.getILoggerFactory();
    this.system = ActorSystem.create(Behaviors.empty(), "offline-journal", config);
  }

  /** Appends events to a peer's journal, after which the peer counts as complete. */
  void appendAsComplete(PeerName peer, List<StoreEvent> events) {
    var store =
        new RaftStore(
                RaftStore.persistenceId(peer.group(), PeerId.of(peer.peer())),
                "pekko-raft.local-journal",
                0)
            .factory(() -> JournalExtension.lastLoss(system));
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

  /** See {@link JournalExtension#acceptLoss}. */
  void acceptLossOfActors() {
    JournalExtension.acceptLoss(system);
  }

  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
