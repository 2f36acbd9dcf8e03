package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.files.FreeSpace;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the production {@link NodeStore} of an actor system, which uses RocksDB, real threads and
 * the system's clock. This class sizes the store's memory, starts its thread pools and the periodic
 * tasks that measure and reclaim disk space, and closes the store when the actor system terminates.
 */
public final class StoreRuntime {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStore.class);

  private static final long MIB = 1 << 20;

  private static final long RECLAIM_INTERVAL_MILLIS = 1000;

  /**
   * How long the batches of puts and deletes that a peer has applied accumulate in memory before
   * they are written to the database together. Unless the queue of batches is full, the response to
   * a write does not wait for this delay, because the Raft log has already made the batch durable.
   * A read that needs the batches does not wait, because it writes them to the database itself.
   */
  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final ActorSystem<?> system;
  private final boolean isTemporary;
  private final Path directory;
  private final List<ExecutorService> pools = new ArrayList<>();

  private StoreRuntime(ActorSystem<?> system) {
    this.system = system;
    // If the Raft log is kept in an in-memory journal, as in tests, use a temporary directory,
    // because the store's data must not outlive that log.
    this.isTemporary =
        TestPlugins.JOURNALS_IN_MEMORY.contains(
            PeerSettings.create(system).wal().journalPluginId());
    var dataDirectory = isTemporary ? DataDirectory.temporaryOf(system) : DataDirectory.of(system);
    this.directory = Path.of(dataDirectory, StorageEngine.DIRECTORY).toAbsolutePath();
  }

  static NodeStore start(ActorSystem<?> system) {
    return new StoreRuntime(system).start();
  }

  private NodeStore start() {
    FormatMarker.check(directory.getParent());
    var budget = Math.max(16 * MIB, MemoryBudget.get(system).max());
    var memory = NativeMemory.ofThisProcess();
    var nativeBytes = memory.bytesFor(budget, MemoryBudget.isAuto(system.settings().config()));
    memory.warning(nativeBytes).ifPresent(LOG::warn);
    var space = new FreeSpace(system.settings().config().getConfig("pekko-raft"));
    var readers = Workload.each(this::readerPool);
    var store =
        new NodeStore(
            new LocalFiles(nativeBytes),
            directory,
            new NodeStore.Environment(
                lingeringWriter(),
                readers::get,
                Math.min(budget / 32, 4 * MIB),
                space::spareBytes,
                SystemClock.of(system)),
            isTemporary);
    if (!isTemporary) {
      Runnable measure = () -> space.update(FreeSpace.Volume.of(directory));
      measure.run();
      repeat("space", FreeSpace.INTERVAL_MILLIS, measure);
    }
    repeat("reclaimer", RECLAIM_INTERVAL_MILLIS, store::reclaimSpace);
    system
        .classicSystem()
        .registerOnTermination(
            (Runnable)
                () -> {
                  store.close();
                  pools.forEach(ExecutorService::shutdown);
                });
    return store;
  }

  private Executor readerPool(Workload workload) {
    var size = workload.readerThreads(Runtime.getRuntime().availableProcessors());
    return pool("reader-" + workload.name().toLowerCase(Locale.ROOT), size);
  }

  private Executor pool(String name, int size) {
    // After the pool has been shut down, run a task on the caller's thread. The task then fails
    // because the store is closed.
    var pool =
        new ThreadPoolExecutor(
            size,
            size,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            threads(name),
            (task, stopped) -> task.run());
    pools.add(pool);
    return pool;
  }

  private Executor lingeringWriter() {
    var writer = new ScheduledThreadPoolExecutor(1, threads("writer"), (task, stopped) -> {});
    pools.add(writer);
    return write -> writer.schedule(write, LINGER_NANOS, TimeUnit.NANOSECONDS);
  }

  private void repeat(String name, long intervalMillis, Runnable task) {
    var timer = Executors.newSingleThreadScheduledExecutor(threads(name));
    timer.scheduleWithFixedDelay(task, 0, intervalMillis, TimeUnit.MILLISECONDS);
    pools.add(timer);
  }

  private ThreadFactory threads(String name) {
    return task -> {
      var thread = new Thread(task, system.name() + "-pekko-raft.event-store-" + name);
      thread.setDaemon(true);
      return thread;
    };
  }
}
