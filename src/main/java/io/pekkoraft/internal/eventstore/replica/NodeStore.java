package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The event store of a node, which all its replicas share. Thread-safe.
 *
 * <p>Its monitor guards the map of replicas and the current {@link Database}. Peers take it, so it
 * is never held during I/O. A failing database takes it while holding its own monitor, so code
 * under this monitor must not take that one.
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

  private final Supplier<StorageEngine> opener;
  private final Optional<Quarantine> quarantine;
  private final Environment environment;
  private final Map<String, Replica> replicas = new TreeMap<>();
  private final IncomingCopies incomingCopies;
  private Database database;
  private volatile long maxBacklogBytes;

  /** Guards the two fields below. It is held during I/O, and taken after a database's monitor. */
  private final Object openLock = new Object();

  private Optional<StorageEngine> opened = Optional.empty();
  private boolean closed;

  /**
   * The threads and limits of a store.
   *
   * @param writer writes the queued batches
   * @param readers runs the reads of each workload
   * @param maxQueuedBytes the size of the queued batches at which peers pause applying
   * @param spareBytes the free bytes of the disk beyond its reserve; must not block
   * @param copyThrottle pauses as long as it may take to read so many bytes for a copy
   */
  public record Environment(
      Executor writer,
      Function<Workload, Executor> readers,
      long maxQueuedBytes,
      LongSupplier spareBytes,
      IntConsumer copyThrottle) {
    /** An environment without limits. */
    public static Environment on(Executor executor) {
      return new Environment(
          executor, workload -> executor, Long.MAX_VALUE, () -> Long.MAX_VALUE, bytes -> {});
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
   * @param opener opens the key-value store at its first use, and again after a failure
   */
  public NodeStore(Supplier<StorageEngine> opener, Environment environment) {
    this(opener, Optional.empty(), environment);
  }

  NodeStore(
      Supplier<StorageEngine> opener, Optional<Quarantine> quarantine, Environment environment) {
    this.opener = opener;
    this.quarantine = quarantine;
    this.environment = environment;
    this.incomingCopies = new IncomingCopies(environment.spareBytes());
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
   * Opens the store now, so that errors reach the caller. Blocks.
   *
   * @throws StoreException if the store cannot be opened
   */
  public void open() {
    try {
      database().batches().writeQueued();
    } catch (StoreException e) {
      if (!e.isDamage()) {
        throw e;
      }
      // The first reads have left a mark, which the quarantine now sees.
      database().batches().writeQueued();
    }
  }

  public boolean hasFiles() {
    return quarantine.isPresent();
  }

  /** Empty for a store without files. */
  public Optional<Quarantine> quarantine() {
    return quarantine;
  }

  /**
   * Reads all files, or those that an interrupted call has left. Damage stops all peers, as it does
   * when a read finds it. Blocks.
   *
   * @param throttle gets the size of each read, and may pause or throw
   */
  public void verify(IntConsumer throttle) {
    var current = database();
    current.runMaintenance(store -> current.scrubPosition().verifyFiles(throttle));
  }

  /** Blocks. */
  public ScrubPosition scrubPosition() {
    return database().scrubPosition();
  }

  /** About what the scrub counts for the files, and for comparing so many replicas. Blocks. */
  public long scrubBytes(int replicas) {
    var size = database().call(store -> store).size(); // Its failure need not stop the peers.
    return size.fileBytes()
        + replicas * (size.uncompressedBytes() + size.keys() * PinnedView.KEY_COST);
  }

  /** The names of the replicas that have data or a partial copy, as {@code group/peer}. Blocks. */
  public Set<String> replicaNames() {
    return database().replicaNames();
  }

  /** Empty if all deletions that the peers have applied are erased. Blocks. */
  public Optional<PendingErasure> pendingErasure() {
    var current = database();
    current.batches().writeQueued();
    var pending = current.pendingErasure();
    // The engine in place is younger than an outvoted one, so it has missed no older deletion.
    return quarantine
        .flatMap(Quarantine::pendingErasure)
        .map(outvoted -> pending.map(outvoted::withTimesOf).orElse(outvoted))
        .or(() -> pending);
  }

  /** Blocks. */
  public StoreErasure beginErasure() {
    return database().beginErasure();
  }

  /**
   * Pins the data of a replica after all batches that its peer has applied. Blocks.
   *
   * @throws StoreException if the replica does not run on this node, or the disk fails
   */
  public PinnedView pin(String group, PeerId peer) {
    return find(group, peer).binding().pin();
  }

  /** Like {@link #pin}, but the view also records the following batches, for a comparison. */
  public PinnedView pinAndRecord(String group, PeerId peer) {
    var binding = find(group, peer).binding();
    return binding.database().batches().pinAndRecord(binding);
  }

  /**
   * Stops all peers, and has the engine of a view kept in the {@link Quarantine}. Blocks.
   *
   * @param now the baseline time; a wrong wall clock would make the erasure of the files due
   */
  public void markOutvoted(PinnedView view, String reason, Instant now) {
    var outvoted = view.database();
    var missed = PendingErasure.at(now); // The files miss all later deletions.
    var pending = outvoted.pendingErasure().map(missed::withTimesOf).orElse(missed);
    // After a failure or the closing, the directory may belong to another engine, which is sound.
    synchronized (openLock) {
      if (!closed && !outvoted.hasFailed()) {
        quarantine.ifPresent(it -> it.markOutvoted(pending));
      }
    }
    outvoted.markDamaged(reason);
  }

  /** Whether the disk has less free space than its reserve. */
  public boolean isDiskFull() {
    return spareBytes() < 0;
  }

  /** The free bytes of the disk beyond its reserve. */
  public long spareBytes() {
    return environment.spareBytes().getAsLong();
  }

  /**
   * About how much of the disk a replica takes. Blocks.
   *
   * @throws StoreException if the replica does not run on this node, or the disk fails
   */
  public long sizeOf(String group, PeerId peer) {
    var replica = find(group, peer);
    return replica.binding().database().catalog().sizeOf(replica.name());
  }

  public ReplicaStore replica(String group, PeerId peer) {
    return find(group, peer);
  }

  /** Turns the {@link Backlog} on. Call it before the store opens, which otherwise drops it. */
  public void keepBacklog(long maxBytes) {
    maxBacklogBytes = maxBytes;
  }

  /** The last batch that a peer has applied; empty unless it runs here, in a group. Blocks. */
  public Optional<BatchPosition> position(String group, PeerId peer) {
    return find(group, peer).attachment().flatMap(ReplicaBinding::position);
  }

  /** The kept batches that follow a position, until they reach {@code maxBytes}. Blocks. */
  public Backlog.Page backlog(BatchPosition after, int maxBytes) {
    database().batches().writeQueued();
    try (var view = database().view()) {
      return Backlog.read(view, Backlog.RANGE, after, maxBytes);
    }
  }

  /**
   * Removes the batches up to these positions from the backlog, and those of other groups that have
   * no replica here. Blocks.
   */
  public void release(List<BatchPosition> archived) {
    database()
        .retention()
        .releaseArchived(
            archived.stream()
                .collect(Collectors.toMap(BatchPosition::group, BatchPosition::batch)));
  }

  private synchronized Replica find(String group, PeerId peer) {
    return replicas.computeIfAbsent(group + "/" + peer, name -> new Replica(name, environment));
  }

  /** How far the copy that a replica receives has got. Blocks. */
  Optional<CopyPart.Position> partialCopy(String group, PeerId peer) {
    return database().partialCopies().positionOf(find(group, peer).name());
  }

  IncomingCopies incomingCopies() {
    return incomingCopies;
  }

  synchronized ReplicaBinding attach(String group, PeerId peer) {
    return find(group, peer).attach(database(), incomingCopies);
  }

  /** Durably deletes the data of a replica whose peer has stopped. Blocks. */
  public void erase(String group, PeerId peer) {
    var replica = find(group, peer);
    var current = database();
    current.deleteReplica(replica.name());
    replica.detach();
    current.flush();
  }

  /** Frees the disk space of deleted data and of abandoned copies, if that is due. Blocks. */
  void reclaimSpace(LongSupplier nanoTime) {
    database().reclaimSpace(nanoTime);
  }

  /** Replaces a failed database. Its bindings stay failed, until their peers restart. */
  private synchronized Database database() {
    if (database == null || database.hasFailed()) {
      var backlog =
          new Backlog(
              Backlog.RANGE,
              () ->
                  maxBacklogBytes == 0
                      ? 0
                      : Math.min(maxBacklogBytes, environment.spareBytes().getAsLong()));
      database = new Database(this::reopen, environment, backlog, this::failed);
    }
    return database;
  }

  private synchronized List<Replica> replicas() {
    return List.copyOf(replicas.values());
  }

  private void failed(Database failed, StoreException cause) {
    for (var replica : replicas()) {
      replica.attachment().filter(it -> it.database() == failed).ifPresent(it -> it.fail(cause));
    }
  }

  private StorageEngine reopen() {
    synchronized (openLock) {
      if (closed) {
        throw new StorageEngine.Failure("The event store is closed.", null);
      }
      opened.ifPresent(StorageEngine::close);
      opened = Optional.of(opener.get());
      return opened.get();
    }
  }

  @Override
  public void close() {
    replicas().forEach(Replica::detach);
    synchronized (openLock) {
      closed = true;
      opened.ifPresent(StorageEngine::close);
    }
  }
}
