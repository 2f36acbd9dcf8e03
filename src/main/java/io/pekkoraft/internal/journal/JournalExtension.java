package io.pekkoraft.internal.journal;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.typesafe.config.Config;
import io.pekkoraft.journal.JournalException;
import io.pekkoraft.journal.JournalMetrics;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.LoggingAdapter;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/**
 * Holds the {@link EventStore} of an actor system. The store is opened by {@link #open} or when the
 * journal plugin starts, and is closed when all actors have stopped.
 *
 * <p>If the store cannot be opened, the plugin still starts and logs the reason, and every
 * operation fails immediately with that reason. Without a running plugin, persistent actors would
 * wait until their recovery times out.
 */
public final class JournalExtension implements Extension {
  private static final Id ID = new Id();

  private final LoggingAdapter log;
  private final ReopeningEventStore store;
  private final RuntimeException openFailure;

  private JournalExtension(ExtendedActorSystem system) {
    log = Logging.getLogger(system, JournalExtension.class);
    Config config = system.settings().config().getConfig("pekko-raft.journal");
    var executors =
        new JournalExecutors(
            system.dispatchers().lookup(config.getString("plugin-dispatcher")),
            system.dispatchers().lookup("pekko-raft.journal-writer-dispatcher"),
            system.dispatchers().lookup("pekko-raft.journal-dispatcher"));
    ReopeningEventStore openedStore = null;
    RuntimeException failureToOpen = null;
    try {
      JournalSettings settings = JournalSettings.of(config);
      var metrics = metrics(system);
      ReopeningEventStore reopeningStore =
          new ReopeningEventStore(
              (first, onFailure) ->
                  first
                      ? EventStore.open(settings, executors, metrics, onFailure)
                      : EventStore.reopen(settings, executors, metrics, onFailure),
              executors.readers(),
              config.getDuration("reopen-backoff"),
              error ->
                  log.error(
                      error,
                      "The journal in [{}] is unavailable, and will be reopened automatically. If"
                          + " this error repeats, check the disk for free space and for errors."
                          + " Cause: {}",
                      settings.directory(),
                      error.getMessage()));
      openedStore = reopeningStore;
      metrics.freeSpace(settings.directory().toFile()::getUsableSpace);
      metrics.queuedWrites(() -> reopeningStore.queued().writes());
      metrics.queuedBytes(() -> reopeningStore.queued().bytes());
      system.registerOnTermination(openedStore::close);
    } catch (RuntimeException e) {
      if (openedStore != null) {
        // The store is open, but a later step has failed. For example, registerOnTermination throws
        // if the actor system has already terminated.
        openedStore.close();
      }
      failureToOpen = e;
    }
    this.store = openedStore;
    this.openFailure = failureToOpen;
  }

  private static JournalMetrics metrics(ExtendedActorSystem system) {
    return FactorySetting.create(system, "pekko-raft.journal.metrics", JournalMetrics.Factory.class)
        .map(factory -> factory.of(system))
        .orElse(JournalMetrics.NONE);
  }

  /**
   * Opens the store now instead of at its first use, for applications that should not start without
   * it.
   *
   * @throws JournalException.NotOpened if the directory cannot be used
   * @throws JournalException.Damaged if acknowledged writes cannot be recovered
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static void open(ClassicActorSystemProvider system) {
    var extension = ID.get(system);
    if (extension.openFailure != null) {
      throw extension.openFailure;
    }
  }

  /**
   * Whether events of a persistence id were ever stored, even if they have since been deleted.
   * Blocks while the store is being reopened. Throws the same exceptions as {@link #open}.
   *
   * @throws CompletionException if the store has failed and cannot be reopened
   */
  public static boolean hasEverStored(ClassicActorSystemProvider system, String persistenceId) {
    open(system);
    return ID.get(system)
        .store
        .use(store -> completedFuture(store.hasEverStored(persistenceId)))
        .join();
  }

  /** Returns the extension, and logs an error if its store could not be opened. */
  static JournalExtension get(ActorSystem system) {
    var extension = ID.get(system);
    if (extension.openFailure != null) {
      extension.log.error(
          extension.openFailure,
          "The journal of actor system {} can't be opened, so all its reads and writes fail."
              + " Correct the cause and restart the node. Cause: {}",
          system.name(),
          extension.openFailure.getMessage());
    }
    return extension;
  }

  /** Runs an operation on the store. Every exception becomes a failed future. */
  <T> Future<T> use(Function<EventStore, CompletableFuture<T>> operation) {
    Promise<T> promise = Promise.apply();
    try {
      if (openFailure != null) {
        throw openFailure;
      }
      store
          .use(operation)
          .whenComplete(
              (value, failure) -> {
                if (failure == null) {
                  promise.success(value);
                } else {
                  promise.failure(causeOf(failure));
                }
              });
    } catch (Exception e) {
      // A serializer in Scala can throw checked exceptions that it does not declare.
      promise.failure(e);
    }
    return promise.future();
  }

  /** Unwraps the {@link CompletionException} in which a dependent future wraps a failure. */
  private static Throwable causeOf(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  private static final class Id extends AbstractExtensionId<JournalExtension> {
    @Override
    public JournalExtension createExtension(ExtendedActorSystem system) {
      return new JournalExtension(system);
    }
  }
}
