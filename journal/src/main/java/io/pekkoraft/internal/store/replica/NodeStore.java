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
 * The part of the event store that is on this node: the {@code state} directory within the data
 * directory (which holds the node's data), with one {@link Replica} for each event group that the
 * node hosts. An event group is a Raft group that stores a share of the entities. Its data changes
 * in <em>batches</em>, which are numbered, atomic sets of puts and deletes.
 *
 * <p>Peers, readers and background jobs find the local replicas through this extension. The jobs
 * include backups, the <em>scrub</em>, which checks for corrupt data, and the <em>erasure</em>,
 * which rewrites the files so that they no longer contain the bytes of deleted data.
 *
 * <p>This class is thread-safe. It needs no lock of its own, because each replica has its own
 * database and its own lock.
 */
public final class NodeStore implements Extension, AutoCloseable {
  private static final ExtensionKey<NodeStore> ID =
      new ExtensionKey<>(system ->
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

  /**
   * The replicas by name ({@code group/peer}). A replica stays in the map after its data has been
   * deleted, because readers may still refer to it.
   */
  private final Map<String, Replica> replicas = new ConcurrentSkipListMap<>();

  /**
   * The threads, limits and clock that a {@link NodeStore} uses.
   *
   * @param writer the executor that writes queued batches to the replicas' databases
   * @param readers returns the executor for the reads of each workload
   * @param maxQueuedBytes the size limit for batches that are waiting to be written, which is
   *     divided among the replicas. A peer pauses applying entries when its replica has reached its
   *     share
   * @param spareBytes returns the free disk space in bytes, minus the reserve ({@code
   *     min-free-space}). It must not block
   */
  public record Environment(
      Executor writer,
      Function<Workload, Executor> readers,
      long maxQueuedBytes,
      LongSupplier spareBytes,
      SystemClock clock) {

    /**
     * Returns an environment that runs all work on one executor, and has no memory or disk space
     * limits.
     */
    public static Environment on(Executor executor) {
      return new Environment(
          executor, workload -> executor, Long.MAX_VALUE, () -> Long.MAX_VALUE, SystemClock.JDK);
    }
  }

  /**
   * An actor system setup that replaces the default RocksDB store with another store, such as a
   * store on a simulated disk.
   */
  public static final class Provided extends Setup {
    private final Supplier<NodeStore> store;

    public Provided(Supplier<NodeStore> store) {
      this.store = store;
    }
  }

  /**
   * Creates a store without opening its databases. This constructor does not block.
   *
   * @param files the access to the disk, which is closed when this store is closed
   * @param directory the {@code state} directory within the data directory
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
   * Returns the store of an actor system, and creates it on first use. Unless it was {@link
   * Provided}, the store is closed when the actor system terminates.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static NodeStore get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Returns the store of an actor system, or empty if the store has not been created. */
  public static Optional<NodeStore> ifUsed(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  /**
   * Locks the store's directory and opens all replicas immediately instead of on first use, so that
   * errors are reported to the caller. This method blocks.
   *
   * @throws StoreException if another actor system has locked the directory, or a replica cannot be
   *     opened
   */
  public void open() {
    StoreException.translating(() -> files().claim(directory()));
    replicas().forEach(Replica::stored);
  }

  /**
   * Returns true if the data outlives the actor system. Returns false for a temporary store, which
   * is used when the Raft log is kept in memory, as in tests.
   */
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
   * Deletes the {@code archive-scratch} directory, in which a node of version 0.3.0 may have left
   * restored data when it was killed. That data may since have been deleted from the event store,
   * and the erasure does not cover that directory.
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

  /**
   * Returns the object that represents a replica on this node, whether or not the replica has any
   * data. This method does not block and creates no files.
   */
  public Replica replica(String group, PeerId peer) {
    return replicas.computeIfAbsent(group + "/" + peer, name -> new Replica(group, peer, shared));
  }

  /**
   * Returns this node's replica of a group, or empty unless the replica's peer is running and has
   * not failed. This method does not block.
   */
  public Optional<Replica> runningReplicaOf(String group) {
    return replicas.values().stream()
        .filter(replica -> replica.group().equals(group) && replica.isRunning())
        .findFirst();
  }

  /**
   * Returns the replicas that have a directory on disk or have a peer, sorted by name. A peer that
   * has stopped counts too (see {@link Replica#isAttached}). This method blocks.
   */
  public List<Replica> replicas() {
    var onDisk =
        StoreException.translating(
            () -> ReplicaDirectory.list(files(), directory(), this::replica));
    return replicas.values().stream().filter(it -> it.isAttached() || onDisk.contains(it)).toList();
  }

  /**
   * Returns the names of the replicas that may have data: the replicas that have stored a batch,
   * have an unfinished copy from another node, or cannot be opened. This method blocks.
   */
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

  /**
   * Estimates the cost of one full pass of the scrub, in bytes. The scrub is limited to a number of
   * bytes per second on each node, and this cost counts toward that limit. This method blocks.
   *
   * <p>In a cluster, the scrub normally checks each local replica in two ways. First, it verifies
   * the checksums of the replica's files, which costs their size. Second, it compares the replica's
   * data with the group's replicas on other nodes, which costs the uncompressed size plus {@link
   * PinnedHandle#KEY_COST} for each key. The second cost is counted {@code compared} times, because
   * the other nodes run their own comparisons, and may each ask this node to read the same data.
   *
   * @param compared the number of replicas that are compared, including the local replica
   */
  public long scrubBytes(int compared) {
    return replicas().stream()
        .map(replica -> replica.files().size())
        .mapToLong(it ->
            it.fileBytes()
                + compared * (it.uncompressedBytes() + it.keys() * PinnedHandle.KEY_COST))
        .sum();
  }

  /**
   * Returns a summary of the deleted data that may still be in this node's files, or empty if there
   * is nothing to erase. The summary covers the deletions that the peers have applied, and the data
   * outside the replicas' current databases (see {@link DroppedReplicas}). This method blocks.
   */
  public Optional<PendingErasure> pendingErasure() {
    var ofReplicas = replicas().stream().flatMap(replica -> replica.pendingErasure().stream());
    return Stream.concat(ofReplicas, StoreException.translating(dropped::pending).stream())
        .reduce(PendingErasure::and);
  }

  /**
   * Returns the position that the scrub last saved with {@link #saveScrubPosition}, or empty if no
   * position is saved. This method blocks.
   *
   * @throws StorageEngine.Failure if the file cannot be read
   */
  public Optional<byte[]> readScrubPosition() {
    return files().readChecked(directory().resolve(SCRUB));
  }

  /**
   * Durably replaces the saved position of the scrub, from which the scrub resumes after a restart.
   * This method blocks.
   *
   * <p>A position contains database keys, whose data may later be deleted. To remove such a key
   * from the disk, the erasure makes the scrub save a new position that contains only existing
   * keys. The old position must therefore not survive this call. If the new position cannot be
   * written, for example because the disk is full, this method deletes the old position and returns
   * normally.
   */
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

  /** Opens a read handle on the current data of a replica. See {@link Replica#pin}. */
  public PinnedHandle pin(String group, PeerId peer) {
    return replica(group, peer).pin();
  }

  /**
   * Opens a read handle on the current data of a replica. The handle also collects the batches that
   * the replica stores afterward, up to a size limit, so that the scrub can compare the replica
   * with others as of a later batch. See {@link Replica#pinAndRecord}.
   */
  public PinnedHandle pinAndRecord(String group, PeerId peer) {
    return replica(group, peer).pinAndRecord();
  }

  /**
   * Returns the total size, in bytes, of the batches that the replicas retain for the archive (the
   * continuous backup) and for {@link Checkpoint}s. This method does not block.
   *
   * <p>A checkpoint consists of a replica's files as of one batch, and is the source for a backup
   * or for copying the replica to another node. Whoever reads these files needs the later batches
   * to catch up. See {@link RetainedBatches}.
   */
  public long retainedBytes() {
    return replicas.values().stream().mapToLong(Replica::retainedBytes).sum();
  }

  /** Returns true if the disk is nearly full, which means that {@link #spareBytes} is negative. */
  public boolean isDiskFull() {
    return spareBytes() < 0;
  }

  /**
   * Returns the free disk space in bytes, minus the reserve ({@code min-free-space}). The result is
   * negative if the disk is nearly full, and then stays negative until the free space exceeds the
   * reserve by a small margin. Returns {@code Long.MAX_VALUE} if the free space is not measured, as
   * in a temporary store.
   */
  public long spareBytes() {
    return shared.environment().spareBytes().getAsLong();
  }

  /**
   * Returns the approximate disk space, in bytes, that the data of a replica uses. See {@link
   * ReplicaFiles#diskBytes}.
   */
  public long sizeOf(String group, PeerId peer) {
    return replica(group, peer).files().diskBytes();
  }

  /**
   * Makes the replicas retain their batches for the archive (the continuous backup), normally until
   * it has stored them. Call this method before the store is opened, because otherwise the store
   * may delete the batches that were retained before the restart.
   *
   * @param maxBytes the size limit of the batches that are retained for the archive, for all
   *     replicas together
   */
  public void keepBacklog(long maxBytes) {
    shared.limits().keepForArchive(maxBytes);
  }

  /**
   * Sets the service that copies the data of replicas from other nodes. Call this method before the
   * peers start.
   */
  public void copyWith(ReplicaCopier newCopier) {
    copier = newCopier;
  }

  /**
   * Returns the position of the last batch that a peer has applied, or empty unless the peer is
   * running on this node as a member of a group. See {@link Replica#position}.
   */
  public Optional<BatchPosition> position(String group, PeerId peer) {
    return replica(group, peer).position();
  }

  /**
   * Returns a page of the retained batches that follow a position. The group id in the position
   * selects the replica. The page is empty if, for example, no replica on this node retains the
   * next batch. See {@link Replica#batchesAfter}.
   */
  public RetainedBatches.Page backlog(BatchPosition after, int maxBytes) {
    return replicas.values().stream()
        .filter(replica -> replica.isOfGroup(after))
        .map(replica -> replica.batchesAfter(after, maxBytes))
        .filter(page -> !page.batches().isEmpty())
        .findFirst()
        .orElseGet(() -> new RetainedBatches.Page(List.of(), after.digest()));
  }

  /**
   * Reports the position up to which the archive has stored each group, so that the replicas can
   * delete the retained batches up to there unless a checkpoint still needs them. This method
   * blocks.
   */
  public void release(List<BatchPosition> archived) {
    replicas.values().forEach(replica -> replica.releaseArchived(archived));
  }

  /**
   * Durably deletes the data of a replica whose peer has stopped. Despite its name, this method is
   * not the erasure job that the class comment describes. This method blocks.
   */
  public void erase(String group, PeerId peer) {
    replica(group, peer).erase();
  }

  /**
   * Frees the disk space of deleted data if {@link SpaceReclaimer} decides that this is due. Only
   * one thread may call this method at a time. This method blocks.
   */
  public void reclaimSpace() {
    reclaimer.reclaim(replicas.values());
  }

  @Override
  public void close() {
    replicas.values().forEach(Replica::close);
    files().close();
  }
}
