package io.pekkoraft.internal.core.raft.wal;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DurableStorage;
import io.pekkoraft.internal.core.common.files.FileScan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.LoggingAdapter;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/**
 * The Pekko extension that owns an actor system's write-ahead log ({@link Wal}), in which the
 * embedded journal plugin {@code pekko-raft.local-journal} stores its events. The static methods
 * let other components query and maintain the WAL without going through the plugin. The WAL is
 * opened by {@link #open} or when the journal plugin starts, and is closed when all actors have
 * stopped.
 *
 * <p>If the WAL cannot be opened, the plugin still starts and logs the reason, and every operation
 * fails immediately with that reason. Without a running plugin, persistent actors would wait until
 * their recovery times out.
 */
public final class WalExtension implements Extension {
  /**
   * The minimum time from the start of a failed attempt to reopen the WAL until the next attempt.
   */
  private static final Duration REOPEN_BACKOFF = Duration.ofSeconds(1);

  private static final Id ID = new Id();

  /**
   * The pause between two calls of {@link Wal#maintain}, which records the current end of the log
   * in a separate file. The journal detects lost writes by comparing the log with that recorded
   * end. After a crash, it may therefore fail to detect the loss of writes that were made after the
   * last call.
   */
  private static final long MAINTENANCE_PAUSE_MILLIS = 200;

  private final ExtendedActorSystem system;
  private final LoggingAdapter log;

  /** Null until the WAL has been opened. */
  private volatile ReopeningWal wal;

  /** The failure of the last attempt to open the WAL. It counts only while {@link #wal} is null. */
  private volatile RuntimeException openFailure;

  private volatile long lastLoss;

  private WalExtension(ExtendedActorSystem system) {
    this.system = system;
    this.log = Logging.getLogger(system, WalExtension.class);
  }

  /**
   * Opens the WAL unless it is open. A failed attempt is repeated, because its cause may have been
   * an interrupt, a full disk or another process. Corruption is final, and finding it again would
   * read the whole log.
   */
  private synchronized void tryOpen() {
    if (wal != null || openFailure instanceof WalException.Damaged) {
      return;
    }
    Config config = DataDirectory.settingsOf(Adapter.toTyped(system));
    var executors =
        new WalExecutors(
            system
                .dispatchers()
                .lookup(
                    system
                        .settings()
                        .config()
                        .getString("pekko-raft.local-journal.plugin-dispatcher")),
            writerThread(system),
            system.dispatchers().lookup("pekko-raft.blocking-dispatcher"));
    ReopeningWal openedWal = null;
    try {
      DurableStorage.require(Adapter.toTyped(system));
      WalSettings settings = WalSettings.of(config);
      var metrics = metrics(system);
      ReopeningWal reopeningWal =
          new ReopeningWal(
              (failed, onFailure) -> Wal.open(settings, failed, executors, metrics, onFailure),
              executors.readers(),
              REOPEN_BACKOFF,
              error ->
                  log.error(
                      error,
                      "The journal in [{}] is unavailable, and will be reopened automatically. If"
                          + " this error repeats, check the disk for free space and for errors."
                          + " Cause: {}",
                      settings.directory(),
                      error.getMessage()));
      openedWal = reopeningWal;
      lastLoss = reopeningWal.ifOpen().orElseThrow().lastLoss();
      metrics.freeSpace(settings.directory().toFile()::getUsableSpace);
      metrics.queuedWrites(() -> reopeningWal.queued().writes());
      metrics.queuedBytes(() -> reopeningWal.queued().bytes());
      system.registerOnTermination(openedWal::close);
      startMaintenance(system, openedWal);
      wal = openedWal;
    } catch (RuntimeException e) {
      if (openedWal != null) {
        // The WAL is open, but a later step has failed. For example, registerOnTermination throws
        // if the actor system has already terminated.
        openedWal.close();
      }
      openFailure = e;
    }
  }

  /**
   * Schedules the periodic calls of {@link Wal#maintain}. They run on a dedicated thread, so that
   * long replays and busy dispatchers normally do not delay them.
   */
  private static void startMaintenance(ExtendedActorSystem system, ReopeningWal wal) {
    var executor =
        Executors.newSingleThreadScheduledExecutor(task -> {
          var thread = new Thread(task, system.name() + "-pekko-raft.journal-maintenance");
          thread.setDaemon(true);
          return thread;
        });
    system.registerOnTermination(executor::shutdown);
    executor.scheduleWithFixedDelay(
        () -> wal.ifOpen().ifPresent(Wal::maintain),
        MAINTENANCE_PAUSE_MILLIS,
        MAINTENANCE_PAUSE_MILLIS,
        TimeUnit.MILLISECONDS);
  }

  /**
   * Creates the executor that writes and syncs the log while the disk is slow. While the disk is
   * fast, the journal plugin's dispatcher normally does that work (see {@link WalExecutors}). The
   * returned executor has a single thread that exits when it is idle. A shared pool for blocking
   * I/O is not used, because the writes might have to wait there for other tasks, such as long
   * replays.
   */
  private static Executor writerThread(ExtendedActorSystem system) {
    return new ThreadPoolExecutor(
        0,
        1,
        1,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        task -> {
          var thread = system.threadFactory().newThread(task);
          thread.setName(system.name() + "-journal-writer");
          return thread;
        });
  }

  private static WalMetrics metrics(ExtendedActorSystem system) {
    return FactorySetting.ofWal(system).map(factory -> factory.of(system)).orElse(WalMetrics.NONE);
  }

  /**
   * Opens the WAL now instead of at its first use, so that the caller can fail at startup if the
   * WAL is unusable. After a failure, the next call tries again.
   *
   * @throws WalException.NotOpened if the directory cannot be used
   * @throws WalException.Damaged if the WAL finds that acknowledged writes cannot be recovered. If
   *     only the newest writes are missing, the WAL may instead open and record the loss (see
   *     {@link #lastLoss})
   * @throws IllegalArgumentException if the configured metrics factory cannot be created
   */
  public static void open(ClassicActorSystemProvider system) {
    var extension = ID.get(system);
    if (extension.wal == null) {
      extension.tryOpen();
    }
    if (extension.wal == null) {
      throw extension.openFailure;
    }
  }

  /** Returns true if {@code directory} contains a WAL. Does not open the WAL. */
  public static boolean existsIn(Path directory) {
    return LogScan.isJournal(directory);
  }

  /**
   * Returns true if the journal has a record of any event of the persistence id, even if the event
   * has since been deleted. Blocks while the WAL is being reopened after a failure. Throws the same
   * exceptions as {@link #open}.
   *
   * @throws CompletionException if the WAL has failed and cannot be reopened
   */
  public static boolean hasEverStored(ClassicActorSystemProvider system, String persistenceId) {
    open(system);
    return ID.get(system).wal.use(wal -> completedFuture(wal.hasEverStored(persistenceId))).join();
  }

  /**
   * Like {@link #hasEverStored}, but returns false if all events of the persistence id have been
   * deleted. Blocks and throws in the same cases as that method.
   */
  public static boolean hasEvents(ClassicActorSystemProvider system, String persistenceId) {
    open(system);
    return ID.get(system).wal.use(wal -> completedFuture(wal.hasEvents(persistenceId))).join();
  }

  /**
   * Returns a random number that identifies the most recent occasion on which the journal found
   * acknowledged writes missing from the end of its log, or 0 if that has never happened. In such a
   * loss, any persistence id may have lost its newest events, or all of its events. A Raft peer
   * compares this number with the value that it has stored, to detect that it may have lost data.
   *
   * <p>The value is durable, is never reset, and does not change while the actor system runs.
   * Throws the same exceptions as {@link #open}.
   */
  public static long lastLoss(ClassicActorSystemProvider system) {
    open(system);
    return ID.get(system).lastLoss;
  }

  /**
   * Returns true if the journal has detected a loss of acknowledged writes (see {@link #lastLoss})
   * and {@link #acceptLoss} has not been called since. May block while the WAL is being reopened
   * after a failure.
   */
  public static boolean hasUnacceptedLoss(ClassicActorSystemProvider system) {
    return lastLoss(system) != 0
        && ID.get(system).wal.use(wal -> completedFuture(wal.hasUnacceptedLoss())).join();
  }

  /**
   * Accepts the most recent loss of acknowledged writes (see {@link #lastLoss}), so that persistent
   * actors other than Raft peers can recover from the remaining events. Until the loss is accepted,
   * their recovery fails. This method blocks, and throws the same exceptions as {@link #open}.
   *
   * @throws CompletionException if the journal cannot be written
   */
  public static void acceptLoss(ClassicActorSystemProvider system) {
    open(system);
    ID.get(system).wal.use(Wal::acceptLoss).join();
  }

  /**
   * Returns a scan that verifies the checksums of all segments (the files into which the log is
   * split) except the newest, or empty if the actor system does not use the WAL. If the records
   * that are still needed (mainly events that have not been deleted) in a corrupt segment are
   * readable, the scan repairs the log by copying these records and removing the segment.
   *
   * @param onRepaired receives a description of the corruption in each segment that the scan has
   *     removed
   */
  public static Optional<FileScan> scrub(
      ClassicActorSystemProvider system, Consumer<String> onRepaired) {
    return ifUsed(system).map(wal -> wal.scrub().scan(onRepaired));
  }

  /**
   * Removes deleted events from the disk, by copying the remaining events to new files and deleting
   * all older files. This method blocks. It does nothing if the actor system does not use the WAL.
   */
  public static void eraseDeleted(ClassicActorSystemProvider system) throws IOException {
    var wal = ifUsed(system);
    if (wal.isPresent()) {
      wal.get().scrub().eraseDeleted();
    }
  }

  /**
   * Releases the disk space of deleted events now, instead of keeping it for later writes. This
   * method copies the remaining records out of a segment file only if they fill less than half of
   * the file, so it copies fewer bytes than it frees. This method blocks.
   */
  public static void freeSpace(ClassicActorSystemProvider system) {
    ifUsed(system).ifPresent(wal -> wal.scrub().freeSpace());
  }

  /**
   * Returns the range of stored sequence numbers for each persistence id that has events that are
   * not deleted. The map is empty if the actor system does not use the WAL. Blocks while the WAL is
   * being reopened after a failure.
   */
  public static Map<String, StoredEvents> stored(ClassicActorSystemProvider system) {
    return ifUsed(system).map(Wal::stored).orElse(Map.of());
  }

  private static Optional<Wal> ifUsed(ClassicActorSystemProvider system) {
    if (!system.classicSystem().hasExtension(ID)) {
      return Optional.empty();
    }
    open(system);
    return Optional.of(ID.get(system).wal.use(CompletableFuture::completedFuture).join());
  }

  /**
   * Returns the reason why the journal is unavailable, or empty if the journal works or the actor
   * system does not use it.
   */
  public static Optional<String> problem(ClassicActorSystemProvider system) {
    if (!system.classicSystem().hasExtension(ID)) {
      return Optional.empty();
    }
    var extension = ID.get(system);
    var wal = extension.wal;
    return wal == null
        ? Optional.ofNullable(extension.openFailure).map(Throwable::getMessage)
        : wal.problem().map(Throwable::getMessage);
  }

  /** Returns the extension, and logs an error if its WAL could not be opened. */
  static WalExtension get(ActorSystem system) {
    var extension = ID.get(system);
    extension.tryOpen();
    if (extension.wal == null) {
      extension.log.error(
          extension.openFailure,
          "The journal of actor system {} can't be opened, so all its reads and writes fail."
              + " Correct the cause and restart the node. Cause: {}",
          system.name(),
          extension.openFailure.getMessage());
    }
    return extension;
  }

  /**
   * Starts an operation on the WAL. Any exception is returned as a failed future instead of being
   * thrown.
   */
  <T> CompletableFuture<T> start(Function<Wal, CompletableFuture<T>> operation) {
    try {
      return wal != null ? wal.use(operation) : CompletableFuture.failedFuture(openFailure);
    } catch (Exception e) {
      // Catch checked exceptions too, because Scala code can throw them without declaring them.
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Starts an operation like {@link #start}, but returns a Scala future, as Pekko's journal API
   * requires.
   */
  <T> Future<T> use(Function<Wal, CompletableFuture<T>> operation) {
    Promise<T> promise = Promise.apply();
    start(operation)
        .whenComplete((value, failure) -> {
          if (failure == null) {
            promise.success(value);
          } else {
            promise.failure(causeOf(failure));
          }
        });
    return promise.future();
  }

  /** Unwraps the {@link CompletionException} in which a dependent future wraps a failure. */
  private static Throwable causeOf(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  private static final class Id extends AbstractExtensionId<WalExtension> {
    @Override
    public WalExtension createExtension(ExtendedActorSystem system) {
      return new WalExtension(system);
    }
  }
}
