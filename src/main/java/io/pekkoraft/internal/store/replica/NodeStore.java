package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The event store of a node: the directory {@code state}, with one {@link Replica} for each event
 * group that the node hosts. The replicas share only memory, threads and disk space, so this class
 * has no lock. Thread-safe.
 */
public final class NodeStore implements Extension, AutoCloseable {
  private static final ExtensionKey<NodeStore> ID =
      new ExtensionKey<>(
          system ->
              system
                  .classicSystem()
                  .settings()
                  .setup()
                  .get(Provided.class)
                  .map(provided -> provided.store.get())
                  .orElseGet(() -> StoreRuntime.start(system)));

  private static final String SCRUB = "SCRUB";

  private final Replica.Shared shared;
  private final DroppedReplicas dropped;
  private final SpaceReclaimer reclaimer;
  private final boolean isTemporary;
  private volatile ReplicaCopier copier = ReplicaCopier.NONE;

  /** By name. A replica stays when its data is erased, because readers may refer to it. */
  private final Map<String, Replica> replicas = new ConcurrentSkipListMap<>();

  /**
   * The threads, limits and clock of a store.
   *
   * @param writer writes the queued batches
   * @param readers runs the reads of each workload
   * @param maxQueuedBytes the size of the queued batches at which peers pause applying
   * @param spareBytes the free bytes of the disk beyond its reserve; must not block
   */
  public record Environment(
      Executor writer,
      Function<Workload, Executor> readers,
      long maxQueuedBytes,
      LongSupplier spareBytes,
      SystemClock clock) {

    /** An environment without limits. */
    public static Environment on(Executor executor) {
      return new Environment(
          executor, workload -> executor, Long.MAX_VALUE, () -> Long.MAX_VALUE, SystemClock.JDK);
    }
  }

  /** Gives an actor system another store than RocksDB, such as that of a simulated disk. */
  public static final class Provided extends Setup {
    private final Supplier<NodeStore> store;

    public Provided(Supplier<NodeStore> store) {
      this.store = store;
    }
  }

  /**
   * Does not block.
   *
   * @param files are closed with this store
   * @param directory the directory {@code state} in the data directory
   */
  public NodeStore(StoreFiles files, Path directory, Environment environment) {
    this(files, directory, environment, /* isTemporary= */ false);
  }

  NodeStore(StoreFiles files, Path directory, Environment environment, boolean isTemporary) {
    this.dropped = new DroppedReplicas(files, directory, environment.clock());
    this.shared =
        new Replica.Shared(
            files,
            directory,
            environment,
            new StoreLimits(environment),
            new Quarantine(files, directory, environment),
            () -> copier,
            dropped::add);
    this.reclaimer = new SpaceReclaimer(environment.spareBytes(), environment.clock()::nanoTime);
    this.isTemporary = isTemporary;
  }

  /**
   * The store of an actor system. It is closed when the actor system terminates.
   *
   * @throws IllegalStateException if the application lacks the dependency on RocksDB
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static NodeStore get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** The store of an actor system, if it has been used. */
  public static Optional<NodeStore> ifUsed(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  /**
   * Opens all replicas now, so that errors reach the caller. Blocks.
   *
   * @throws StoreException if one cannot be opened
   */
  public void open() {
    StoreException.translating(() -> files().claim(directory()));
    replicas().forEach(Replica::stored);
  }

  /** False if the data ends with the actor system, like a journal in memory. */
  public boolean hasFiles() {
    return !isTemporary;
  }

  public StoreFiles files() {
    return shared.files();
  }

  public Path directory() {
    return shared.directory();
  }

  /**
   * Deletes the restored data that a killed node of version 0.3.0 may have left. No erasure visits
   * that directory.
   */
  public void deleteFormerScratchSpace() {
    files().delete(directory().resolveSibling("archive-scratch"));
  }

  public SystemClock clock() {
    return shared.environment().clock();
  }

  public Quarantine quarantine() {
    return shared.quarantine();
  }

  /** Does not block, and creates no file. */
  public Replica replica(String group, PeerId peer) {
    return replicas.computeIfAbsent(group + "/" + peer, name -> new Replica(group, peer, shared));
  }

  /** The replica of a group whose peer runs on this node and has not failed. Does not block. */
  public Optional<Replica> runningReplicaOf(String group) {
    return replicas.values().stream()
        .filter(replica -> replica.group().equals(group) && replica.isRunning())
        .findFirst();
  }

  /** The replicas that have a directory or a peer, by name. Blocks. */
  public List<Replica> replicas() {
    var onDisk =
        StoreException.translating(
            () -> ReplicaDirectory.list(files(), directory(), this::replica));
    return replicas.values().stream().filter(it -> it.isAttached() || onDisk.contains(it)).toList();
  }

  /** The names of the replicas that have data or an unfinished copy, or can't tell. Blocks. */
  public Set<String> replicaNames() {
    return replicas().stream()
        .filter(NodeStore::mayHaveData)
        .map(Replica::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static boolean mayHaveData(Replica replica) {
    try {
      return replica.stored().lastBatch() > 0 || replica.unfinishedCopy().isPresent();
    } catch (StoreException cannotOpen) {
      return true;
    }
  }

  /** About what the scrub counts for the files, and for comparing so many replicas. Blocks. */
  public long scrubBytes(int compared) {
    return replicas().stream()
        .map(replica -> replica.files().size())
        .mapToLong(
            it ->
                it.fileBytes()
                    + compared * (it.uncompressedBytes() + it.keys() * PinnedHandle.KEY_COST))
        .sum();
  }

  /** Empty if all deletions that the peers have applied are erased. Blocks. */
  public Optional<PendingErasure> pendingErasure() {
    var ofReplicas = replicas().stream().flatMap(replica -> replica.pendingErasure().stream());
    return Stream.concat(ofReplicas, StoreException.translating(dropped::pending).stream())
        .reduce(PendingErasure::and);
  }

  /**
   * What the scrub has saved last. Blocks.
   *
   * @throws StorageEngine.Failure if it can't be read
   */
  public Optional<byte[]> readScrubPosition() {
    return files().readChecked(directory().resolve(SCRUB));
  }

  /** Durably replaces that, or else deletes it, since it may have a deleted key. Blocks. */
  public void saveScrubPosition(byte[] content) {
    try {
      files().writeChecked(directory().resolve(SCRUB), content);
    } catch (StorageEngine.Failure diskIsFull) {
      files().list(directory()).stream()
          .filter(name -> name.startsWith(SCRUB))
          .forEach(name -> files().delete(directory().resolve(name)));
      files().sync(directory());
    }
  }

  public DroppedReplicas dropped() {
    return dropped;
  }

  /** See {@link Replica#pin}. */
  public PinnedHandle pin(String group, PeerId peer) {
    return replica(group, peer).pin();
  }

  /** See {@link Replica#pinAndRecord}. */
  public PinnedHandle pinAndRecord(String group, PeerId peer) {
    return replica(group, peer).pinAndRecord();
  }

  /** The size of the retained batches of all replicas. Does not block. */
  public long retainedBytes() {
    return replicas.values().stream().mapToLong(Replica::retainedBytes).sum();
  }

  /** Whether the disk has less free space than its reserve. */
  public boolean isDiskFull() {
    return spareBytes() < 0;
  }

  /** The free bytes of the disk beyond its reserve. */
  public long spareBytes() {
    return shared.environment().spareBytes().getAsLong();
  }

  /** See {@link ReplicaFiles#diskBytes}. */
  public long sizeOf(String group, PeerId peer) {
    return replica(group, peer).files().diskBytes();
  }

  /**
   * Retains batches for the archive. Call it before the store opens, which otherwise drops them.
   *
   * @param maxBytes for all replicas together
   */
  public void keepBacklog(long maxBytes) {
    shared.limits().keepForArchive(maxBytes);
  }

  /** Call it before the peers start. */
  public void copyWith(ReplicaCopier newCopier) {
    copier = newCopier;
  }

  /** See {@link Replica#position}. */
  public Optional<BatchPosition> position(String group, PeerId peer) {
    return replica(group, peer).position();
  }

  /** See {@link Replica#batchesAfter}. The position says which replica is meant. */
  public RetainedBatches.Page backlog(BatchPosition after, int maxBytes) {
    return replicas.values().stream()
        .filter(replica -> replica.isOfGroup(after))
        .map(replica -> replica.batchesAfter(after, maxBytes))
        .filter(page -> !page.batches().isEmpty())
        .findFirst()
        .orElseGet(() -> new RetainedBatches.Page(List.of(), after.digest()));
  }

  /** Releases the batches up to these positions, which the archive has. Blocks. */
  public void release(List<BatchPosition> archived) {
    replicas.values().forEach(replica -> replica.releaseArchived(archived));
  }

  /** Durably deletes the data of a replica whose peer has stopped. Blocks. */
  public void erase(String group, PeerId peer) {
    replica(group, peer).erase();
  }

  /** Frees the disk space of deleted data, if that is due. For one thread at a time. Blocks. */
  public void reclaimSpace() {
    reclaimer.reclaim(replicas.values());
  }

  @Override
  public void close() {
    replicas.values().forEach(Replica::close);
    files().close();
  }
}
