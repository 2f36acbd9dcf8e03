package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.BATCHES;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The data of one replica of an event group (a Raft group that stores a share of the entities) on
 * this node. The replica's peer (its Raft actor) passes committed batches of puts and deletes to
 * this class, which stores them in a database. The class also serves reads, creates {@link
 * Checkpoint}s (copies of the database's files as of one batch), and can replace the database with
 * a copy from another node.
 *
 * <p>This class owns the replica's {@link ReplicaDirectory} and {@link ReplicaDatabase}. It
 * outlives restarts of the peer: each <em>run</em> of the peer, from its start until it stops, is
 * connected through its own {@link ReplicaBinding}.
 *
 * <p><b>Writes.</b> A peer must not wait for the disk, so applying a batch only adds it to a queue.
 * A background thread later stores the whole queue in one atomic write. Any other thread that needs
 * the queued batches, such as a reader, stores them itself instead of waiting. For this reason the
 * class uses a lock and is not an actor.
 *
 * <p><b>Retained batches.</b> Normally the database keeps only the data that results from a batch.
 * It also keeps (<em>retains</em>) the batch itself while the archive (the continuous backup) or
 * the receiver of a checkpoint still needs that batch, up to a size limit.
 *
 * <p><b>Failures.</b> A failed write is treated like a crash: the peer stops, and the next use
 * reopens the database. If the database is damaged and the group has replicas on other nodes, the
 * database is then normally moved to the {@link Quarantine}. The other replicas of this node are
 * not affected.
 *
 * <p><b>Locking.</b> The lock is held during I/O, so the peer's actor never acquires it. Reads,
 * flushes and compactions of the current database run without the lock, and so does the creation of
 * a checkpoint's files.
 *
 * <p>This class is thread-safe. Unless stated otherwise, the methods block, and throw a {@link
 * StoreException} if the disk fails.
 */
public final class Replica implements ReplicaStore {
  private final String group;
  private final PeerId peer;
  private final Shared node;
  private final StoreFiles files;
  private final BatchQueue queue;
  private final BatchWaiters waiters;
  private final HeldCheckpoints checkpoints;

  /**
   * The latch that records a failure of the current database. A failed latch is replaced on the
   * next use. Each run of the peer keeps the latch with which it started, so a run that has lost
   * writes stays failed.
   */
  private final AtomicReference<FailureLatch> latch = new AtomicReference<>(new FailureLatch());

  private volatile Optional<ReplicaBinding> binding = Optional.empty();

  /** The lock that guards the fields below. The volatile fields may be read without it. */
  private final Object lock = new Object();

  private final ReplicaDirectory directory;
  private final BatchRetention retention;

  /**
   * The open read handles that record newly stored batches, so that replicas can be compared at the
   * same batch. See {@link #pinAndRecord}.
   */
  private final List<PinnedHandle> recordingHandles = new ArrayList<>();

  private volatile Optional<LiveDatabase> live = Optional.empty();
  private volatile long retainedBytes;
  private Optional<UnfinishedCopy> copy = Optional.empty();

  /**
   * The latch that was current when the replica's directory was last opened, or empty until it has
   * been opened successfully. If this is not the current latch, the database must be reopened.
   */
  private Optional<FailureLatch> openedUnder = Optional.empty();

  /**
   * The erasure that was pending when the database failed. An erasure rewrites the files, within a
   * deadline, so that they no longer contain deleted data. The value is kept here until the
   * database has been reopened or moved to the quarantine, so that the erasure's deadline is not
   * forgotten in the meantime.
   */
  private Optional<PendingErasure> erasureAtFailure = Optional.empty();

  private boolean isClosed;

  /**
   * The resources that all replicas of a node share.
   *
   * @param onDropped schedules an erasure of deleted data from the node's files (see {@link
   *     DroppedReplicas#add}). A database's data can outlast the database in the Raft write-ahead
   *     log, in checkpoints and in the quarantine, so the erasure covers these files too. The
   *     callback is called, for example, when a database is discarded or quarantined, and when a
   *     copy from another node starts. The first argument is the pending erasure of that database
   *     or copy, if any. The second is true if the database may have fallen behind its group and
   *     missed deletions. Those deletions may be old if the node was down, so a node that has just
   *     started then begins the erasure within minutes, instead of waiting the usual half of {@code
   *     event-store.erase-within}
   */
  record Shared(
      StoreFiles files,
      Path directory,
      NodeStore.Environment environment,
      StoreLimits limits,
      Quarantine quarantine,
      Supplier<ReplicaCopier> copier,
      BiConsumer<Optional<PendingErasure>, Boolean> onDropped) {}

  Replica(String group, PeerId peer, Shared node) {
    this.group = group;
    this.peer = peer;
    this.node = node;
    this.files = node.files();
    this.queue = new BatchQueue(node.limits()::queueBytes);
    this.waiters = new BatchWaiters(readers(Workload.QUERY));
    this.directory =
        new ReplicaDirectory(files, node.directory(), group, peer, node.environment().clock());
    this.checkpoints = new HeldCheckpoints(group, peer, files, directory);
    this.retention = new BatchRetention(name(), node.limits(), checkpoints);
  }

  public String group() {
    return group;
  }

  public PeerId peer() {
    return peer;
  }

  /** Returns the name of this replica, in the form {@code group/peer}. */
  public String name() {
    return group + "/" + peer;
  }

  private Executor readers(Workload workload) {
    return node.environment().readers().apply(workload);
  }

  private <T> T locked(Supplier<T> action) {
    synchronized (lock) {
      return StoreException.translating(action);
    }
  }

  private void runLocked(Runnable action) {
    synchronized (lock) {
      StoreException.translating(action);
    }
  }

  /**
   * Checks that the current thread holds the lock. A violation is treated like a failed write,
   * which stops the peer, regardless of which thread detects it.
   */
  private void checkLocked() {
    try {
      Invariant.checkHeld(lock);
    } catch (Invariant.Violation bug) {
      throw currentLatch().fail(bug);
    }
  }

  // Opening the database.

  private FailureLatch currentLatch() {
    return latch.updateAndGet(it -> it.hasFailed() ? new FailureLatch() : it);
  }

  /** Returns the current database if it is open and has not failed. This method does not block. */
  private Optional<LiveDatabase> working() {
    return live.filter(it -> !it.latch.hasFailed());
  }

  /**
   * Returns the current database, or empty if the replica has no database. Opens the database on
   * first use, and reopens it after a failure. The caller must hold the lock.
   */
  private Optional<LiveDatabase> existing() {
    checkLocked();
    var current = currentLatch();
    if (isClosed) {
      throw current.fail(new StoreException("The event store is closed."));
    }
    if (!openedUnder.equals(Optional.of(current))) {
      current.guard(() -> recover(current));
      openedUnder = Optional.of(current);
      erasureAtFailure = Optional.empty();
    }
    return live;
  }

  private void recover(FailureLatch current) {
    live.ifPresent(failed -> erasureAtFailure = erasureOf(failed));
    live.ifPresent(failed -> failed.database.close());
    live = Optional.empty();
    files.claim(node.directory());
    directory.cleanUp();
    if (openedUnder.isEmpty()) {
      // Load the checkpoints before any batch is stored. The receiver of a checkpoint needs all
      // later batches, including those that the peer now replays from the Raft log. The replica
      // does not retain batches for a checkpoint until it has loaded that checkpoint.
      checkpoints.load();
      copy = UnfinishedCopy.load(files, directory.copy());
    }
    var number = directory.live();
    try {
      number.ifPresent(it -> open(it, current));
    } catch (StorageEngine.Damaged damage) {
      node.quarantine().requireEnabled(damage);
      var isOutvoted = node.quarantine().isOutvoted(directory.databasePath(number.get()));
      node.onDropped().accept(erasureAtFailure, !isOutvoted);
      if (copiedBytes() == 0) {
        // The directory for copies holds no received bytes, but it may still hold the manifest (the
        // file list) of the checkpoint from which this database was built. Delete that manifest.
        // The damage may have come from that checkpoint, so the next copy must not resume from it.
        Checkpoint.deleteDirectory(files, directory.copy());
        copy = Optional.empty();
      }
      // Delete all checkpoints, because they may share the damaged files through hard links.
      checkpoints.ids().forEach(checkpoints::end);
      checkpoints.deleteEnded();
      node.quarantine().add(directory, number.get(), damage);
    }
  }

  private void open(long number, FailureLatch current) {
    checkLocked();
    var path = directory.databasePath(number);
    var database = new ReplicaDatabase(files, path, node.environment().clock());
    retainedBytes = database.backlog().bytes();
    live = Optional.of(new LiveDatabase(number, path, database, current, lock));
  }

  /**
   * Returns the current database, like {@link #existing}, but creates an empty database if the
   * replica has no database.
   */
  private LiveDatabase existingOrNew() {
    if (existing().isEmpty()) {
      var current = openedUnder.orElseThrow();
      current.guard(() -> open(directory.newNumber(), current));
    }
    return live.orElseThrow();
  }

  /**
   * Stores the queued batches and returns the current database, which then contains all batches
   * that the peer has applied, unless the peer has failed. Returns empty if the replica has no
   * database.
   */
  private Optional<LiveDatabase> upToDate() {
    storeQueued();
    return existing();
  }

  /**
   * Stores the queued batches and returns the replica's metadata record, which then reflects all
   * batches that the peer has applied, unless the peer has failed.
   */
  public StoredReplica stored() {
    return locked(() -> upToDate().map(it -> it.database.record()).orElse(StoredReplica.NONE));
  }

  // The peer and its batches.

  /**
   * Returns a new binding, normally for a peer that is starting on this replica. This method does
   * not block.
   */
  ReplicaBinding attach() {
    var created =
        new ReplicaBinding(this, currentLatch(), node.environment().spareBytes(), node.copier());
    // Reset the batch number that readers see as stored. A database that is reopened after a
    // failure may lack the batches that had not been flushed.
    waiters.stored(0);
    binding = Optional.of(created);
    node.limits().add(name());
    return created;
  }

  /**
   * Returns true if {@link #attach} has been called, normally for a starting peer, and the replica
   * has not been deleted or closed since. The peer may have stopped. This method does not block.
   */
  boolean isAttached() {
    return binding.isPresent();
  }

  /**
   * Returns true if the replica's peer is running as a member of a group and has not failed. This
   * method does not block.
   */
  boolean isRunning() {
    return binding.filter(ReplicaBinding::isRunning).isPresent();
  }

  private ReplicaBinding binding() {
    return binding.orElseThrow(this::absent);
  }

  private StoreException absent() {
    return new StoreException("Replica " + name() + " does not run on this node.");
  }

  /**
   * Stores the queued batches and returns the {@link BatchPosition} of the last stored batch.
   * Returns empty unless the peer is running on this node as a member of a group.
   */
  public Optional<BatchPosition> position() {
    return binding.flatMap(ReplicaBinding::position);
  }

  /**
   * Returns true if the write queue is full, in which case {@code source} is notified when the
   * queue has been emptied. This method does not block. See {@link BatchQueue#isFullFor}.
   */
  boolean isQueueFullFor(ReplicaBinding source) {
    return queue.isFullFor(source);
  }

  /**
   * Adds a batch to the write queue. If the queue was empty, this method schedules a background
   * write, which also stores the batches that are added in the meantime. This method does not
   * block.
   */
  void enqueue(BatchQueue.Queued batch) {
    if (queue.add(batch)) {
      node.environment().writer().execute(this::writeInBackground);
    }
  }

  private void writeInBackground() {
    try {
      writeQueued();
    } catch (StoreException e) {
      // Ignore the exception, because the failure latch has already notified the peer.
    }
  }

  void writeQueued() {
    runLocked(this::storeQueued);
  }

  /**
   * Writes the queued batches to the database in one atomic write. Batches that are already stored
   * are skipped, because a peer applies them again when it replays its log after a restart. The
   * caller must hold the lock.
   */
  private void storeQueued() {
    checkLocked();
    var queued = queue.takeAll().stream().filter(it -> !it.source().hasLostWrites()).toList();
    if (queued.isEmpty()) {
      return;
    }
    var liveDatabase = existingOrNew();
    var stored = liveDatabase.database.record();
    var batches = new ArrayList<ReplicaDatabase.Batch>();
    recordingHandles.removeIf(PinnedHandle::isClosed);
    for (var batch : queued) {
      if (batch.source().isNext(batch.fence(), stored)) {
        stored = stored.at(batch.source().group(), batch.fence());
        batches.add(new ReplicaDatabase.Batch(stored.group(), batch.fence(), batch.mutations()));
        recordingHandles.forEach(handle -> handle.record(batch));
      }
    }
    append(liveDatabase, batches);
    queued.stream()
        .flatMap(batch -> batch.source().divergence().stream())
        .findFirst()
        .ifPresent(problem -> markDamaged(liveDatabase, problem));
  }

  private void append(LiveDatabase liveDatabase, List<ReplicaDatabase.Batch> batches) {
    var database = liveDatabase.database;
    liveDatabase.change(it -> {
      checkContinues(it.record(), batches);
      it.append(batches, retention.hasReaders());
    });
    if (retention.giveUpIfTooLarge(database.backlog(), database.record().lastBatch())) {
      releaseUnneeded(liveDatabase);
    }
    retainedBytes = database.backlog().bytes();
    // Wake the waiting readers only after the write, because a woken reader expects to find its
    // batch in the database.
    waiters.stored(database.record().lastBatch());
  }

  /**
   * Checks that the batches directly follow the last stored batch. Each batch was derived from the
   * data as of the preceding batch, and is not valid for any other data.
   */
  private static void checkContinues(StoredReplica stored, List<ReplicaDatabase.Batch> batches) {
    if (!batches.isEmpty()) {
      var expected = stored.lastBatch() + batches.size();
      var last = batches.get(batches.size() - 1).fence().lastBatch();
      Invariant.check(
          last == expected,
          "batches that end with number %d must continue the stored ones, and so end with %d",
          last,
          expected);
    }
  }

  /** Makes all batches that the peer has applied durable. */
  public void flush() {
    // The flush runs without the lock, so a copy from another node may replace the database in the
    // meantime, and the flush is then skipped. That is safe, because the copy is newer and already
    // durable.
    locked(this::upToDate).ifPresent(it -> it.persist(StorageEngine::flush));
  }

  // Reading.

  /**
   * Opens a read handle on the batches that are already in the database. The handle does not
   * include the batches that are still queued.
   */
  ReplicaHandle handle(ReplicaBinding source) {
    return working().orElseGet(() -> locked(() -> openFor(source))).handle(source);
  }

  /**
   * Returns the current database, and opens or creates it if necessary. Throws if the given run of
   * the peer has failed, because such a run must not re-create the directory that {@link #erase}
   * has deleted.
   */
  private LiveDatabase openFor(ReplicaBinding source) {
    source.requireWorking();
    return existingOrNew();
  }

  @Override
  public <T> CompletionStage<T> read(
      Workload workload, long minBatch, Function<ReadHandle, T> reader) {
    return onReaderThread(
        workload, () -> binding().read(minBatch, waiters.lastStored() < minBatch, reader));
  }

  /**
   * Runs {@code reader} like {@link #read}, on a read handle that includes all batches that the
   * peer has applied so far.
   */
  public <T> CompletionStage<T> readApplied(Workload workload, Function<ReadHandle, T> reader) {
    return onReaderThread(workload, () -> binding().read(0, /* withQueued= */ true, reader));
  }

  private <T> CompletionStage<T> onReaderThread(Workload workload, Supplier<T> read) {
    var result = new CompletableFuture<T>();
    readers(workload)
        .execute(() -> {
          T value;
          try {
            value = read.get();
          } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
            return;
          }
          result.complete(value);
        });
    return result;
  }

  @Override
  public CompletableFuture<Long> whenStored(long batch) {
    return waiters.whenStored(batch);
  }

  @Override
  public Optional<String> writeRefusal() {
    return binding.flatMap(ReplicaBinding::writeRefusal);
  }

  /**
   * Opens a long-lived read handle that includes all batches that the peer has applied. The peer
   * must have been started on this node and must not have failed, and the caller must close the
   * handle.
   */
  public PinnedHandle pin() {
    var source = binding();
    return new PinnedHandle(source, source.handle(true));
  }

  /**
   * Opens a read handle like {@link #pin}, but the handle also records the batches that are stored
   * afterwards, so that it can be compared with other replicas at a later batch.
   */
  public PinnedHandle pinAndRecord() {
    return locked(() -> {
      var handle = pin();
      recordingHandles.add(handle);
      return handle;
    });
  }

  // Retained batches.

  /**
   * Returns the retained batches (see {@link RetainedBatches}) that follow a position, until their
   * total size reaches {@code maxBytes}. The page is empty if the next batch is not retained or the
   * position belongs to another group.
   */
  public RetainedBatches.Page batchesAfter(BatchPosition after, int maxBytes) {
    return locked(() -> upToDate().filter(it -> isOfGroup(it, after)))
        .flatMap(it -> it.inspect(engine -> RetainedBatches.read(engine, after, maxBytes)))
        .orElseGet(() -> new RetainedBatches.Page(List.of(), after.digest()));
  }

  private static boolean isOfGroup(LiveDatabase liveDatabase, BatchPosition position) {
    return liveDatabase.database.record().group().value() == position.group();
  }

  /**
   * Returns true if the replica's peer was started with the group id that a position contains. This
   * method does not block.
   */
  boolean isOfGroup(BatchPosition position) {
    return binding.filter(it -> it.group().value() == position.group()).isPresent();
  }

  /**
   * Returns the size of the retained batches in bytes, or 0 if the database is not open or has
   * failed. This method does not block.
   */
  public long retainedBytes() {
    return working().isPresent() ? retainedBytes : 0;
  }

  /**
   * Deletes the retained batches that the archive (the continuous backup) has stored, unless a
   * checkpoint still needs them. If {@code archived} has no position with this replica's group id,
   * no batch counts as archived. For example, a group receives a new id when it is recovered after
   * a loss of quorum, and the archive may not have stored any batch under that id yet.
   */
  void releaseArchived(List<BatchPosition> archived) {
    runLocked(() -> {
      for (var liveDatabase : working().stream().toList()) {
        var own = archived.stream().filter(it -> isOfGroup(liveDatabase, it)).findFirst();
        retention.archived(own.map(BatchPosition::batch).orElse(0L));
        releaseUnneeded(liveDatabase);
      }
    });
  }

  private void releaseUnneeded(LiveDatabase liveDatabase) {
    liveDatabase.change(it -> it.release(retention.unneededThrough()));
    retainedBytes = liveDatabase.database.backlog().bytes();
  }

  // Checkpoints for backups and for copies to other nodes.

  /**
   * Creates a checkpoint that includes all batches that the peer has applied. The replica retains
   * the later batches until the checkpoint is deleted, or until the total size of the retained
   * batches exceeds the limit of {@link BatchRetention}. The checkpoint's files survive the removal
   * of this replica, but are deleted if the replica's database is moved to the quarantine.
   */
  public Checkpoint createCheckpoint(Checkpoint.Purpose purpose) {
    var source = binding();
    long id = locked(() -> beginCheckpoint(source));
    return checkpoints.make(id, purpose, source.group(), () -> locked(() -> openFor(source)));
  }

  private long beginCheckpoint(ReplicaBinding source) {
    var lastBatch = source.stored().lastBatch();
    var id = directory.newNumber();
    checkpoints.begin(id, lastBatch);
    return id;
  }

  /**
   * Returns the replica's checkpoints after making sure that the replica has been opened, because
   * the first opening loads the checkpoints that an earlier process has left.
   */
  private HeldCheckpoints loadedCheckpoints() {
    locked(this::existing);
    return checkpoints;
  }

  /** Returns the checkpoints that are complete and can be read. */
  public List<Checkpoint> checkpoints() {
    return loadedCheckpoints().complete();
  }

  /**
   * Returns the ids of all checkpoints that may have files on disk, including the checkpoints that
   * are being created or deleted.
   */
  public Set<Long> checkpointIds() {
    return loadedCheckpoints().ids();
  }

  /**
   * Reads {@code maxBytes} raw bytes from one file of a checkpoint, or fewer at the end of the
   * file. The bytes are not verified, so the caller must check the file's checksum.
   */
  public Bytes readCheckpoint(long id, String file, long offset, int maxBytes) {
    return loadedCheckpoints().read(id, file, offset, maxBytes);
  }

  /**
   * Deletes a checkpoint and the batches that were retained only for it. A checkpoint that is still
   * being created is deleted when its creation is over. This method is idempotent.
   */
  public void deleteCheckpoint(long id) {
    loadedCheckpoints().end(id);
    releaseAndDelete();
  }

  private void releaseAndDelete() {
    runLocked(() -> working().ifPresent(this::releaseUnneeded));
    checkpoints.deleteEnded();
  }

  // Copying the data from another replica.

  /**
   * Starts or resumes copying a checkpoint of another replica to this node. The copy does not
   * change this replica's data until {@link #switchToCopy} is called.
   */
  public UnfinishedCopy beginCopy(Checkpoint checkpoint) {
    return locked(() -> {
      binding().requireOwnGroup(checkpoint);
      // Schedule an erasure, because the received files keep their data even if the group
      // deletes that data later. A resumed copy needs no second erasure. The erasure that was
      // scheduled when the copy began is still pending, because an erasure completes only after
      // the copy has finished or has been discarded.
      if (!unfinishedCopy().equals(Optional.of(checkpoint))) {
        node.onDropped().accept(checkpoint.replica().erasureMark().map(PendingErasure::at), false);
      }
      copy = Optional.of(UnfinishedCopy.begin(files, directory.copy(), checkpoint));
      return copy.get();
    });
  }

  /**
   * Returns the checkpoint that is being copied to this replica, or empty if there is no copy. The
   * result is present from the call of {@link #beginCopy} until the copy is discarded (normally by
   * {@link #discardCopy}), even after {@link #switchToCopy}.
   */
  public Optional<Checkpoint> unfinishedCopy() {
    return locked(() -> {
      existing();
      return copy.map(UnfinishedCopy::checkpoint);
    });
  }

  /**
   * Returns the number of bytes of an unfinished copy that have been received. The result is 0
   * after {@link #switchToCopy}.
   */
  public long copiedBytes() {
    return StoreException.translating(() -> UnfinishedCopy.bytesIn(files, directory.copy()));
  }

  /**
   * Deletes the directory of the current copy, whether or not the replica has switched to the copy.
   * This method is idempotent.
   */
  public void discardCopy() {
    runLocked(() -> {
      existing();
      if (copy.isPresent() || !files.list(directory.copy()).isEmpty()) {
        Checkpoint.deleteDirectory(files, directory.copy());
        copy = Optional.empty();
      }
    });
  }

  /**
   * Durably replaces the replica's database with the copy, all of whose files must have been
   * received. After a crash, the replica has either the old database or the copy.
   *
   * @return true if the database was replaced, or false if the database is already at least as
   *     recent as the copy. In that case the database is kept, because a replica must not go back
   *     to an earlier batch
   */
  public boolean switchToCopy() {
    return locked(() -> {
      var complete = copy.orElseThrow(() -> new StoreException("The copy was discarded."));
      binding().requireOwnGroup(complete.checkpoint());
      var isNewer = binding().stored().lastBatch() < complete.checkpoint().position().batch();
      if (isNewer) {
        prepare(complete);
        switchTo(directory.unused());
      }
      complete.keepOnly(List.of());
      return isNewer;
    });
  }

  /**
   * Builds the replica's next database from the files of a complete copy, in a temporary directory.
   * If the database cannot be built, the data in the current database is unchanged.
   */
  private void prepare(UnfinishedCopy complete) {
    checkLocked();
    files.delete(directory.unused());
    try {
      complete.buildIn(directory.unused(), node.environment().clock());
    } catch (StorageEngine.Failure e) {
      // Delete the partly built database. If this fails too, its hard links are deleted the next
      // time the replica is opened.
      currentLatch().guard(() -> files.delete(directory.unused()));
      if (e instanceof StorageEngine.Damaged) {
        discardCopy();
      }
      throw e;
    }
  }

  private void switchTo(Path prepared) {
    var old = existingOrNew();
    old.latch.guard(() -> {
      node.onDropped().accept(erasureOf(old), old.database.record().lastBatch() > 0);
      open(directory.promote(prepared), old.latch);
      old.retire();
      directory.cleanUp();
    });
    waiters.stored(live.orElseThrow().database.record().lastBatch());
  }

  /**
   * Stores the batches that follow a copied checkpoint, which the replica that provided the
   * checkpoint has retained. The batches are stored in the same way as batches from the Raft log.
   *
   * @return true if the batches were stored, or false if the replica's position is not {@code
   *     after}, in which case nothing is changed
   * @throws IllegalArgumentException if the running hash of the batches, continued from {@code
   *     after}, does not match the digest of the page
   */
  public boolean catchUp(BatchPosition after, RetainedBatches.Page page) {
    if (after.after(page.batches()).digest() != page.digest()) {
      throw new IllegalArgumentException(
          "The batches after batch " + after.batch() + " have a wrong digest.");
    }
    return locked(() -> {
      // Take the group id from the peer, because the record of an empty replica has no group
      // id.
      var group = binding().group();
      var fence = binding().stored().fence();
      if (!BatchPosition.of(group.value(), fence).equals(after)) {
        return false;
      }
      var batches = new ArrayList<ReplicaDatabase.Batch>();
      for (var mutations : page.batches()) {
        fence = fence.after(mutations);
        batches.add(new ReplicaDatabase.Batch(group, fence, mutations));
      }
      append(existingOrNew(), batches);
      return true;
    });
  }

  // Verification and damaged data.

  /**
   * Returns the number that identifies the replica's current database, or 0 if the replica has no
   * database. The number changes when the database is replaced, for example by a copy from another
   * node.
   */
  public long databaseNumber() {
    return locked(this::existing).map(it -> it.number).orElse(0L);
  }

  /**
   * Returns an object for measuring and verifying the files of the current database. This method
   * does not block.
   */
  public ReplicaFiles files() {
    return new ReplicaFiles(files, () -> locked(this::existing));
  }

  /**
   * Records that the scrub (the background check for corrupt data) has checked all data of a
   * database and found it correct. Does nothing if that database is no longer the current one, or
   * has failed.
   */
  public void confirm(long databaseNumber, Instant time) {
    runLocked(() ->
        working()
            .filter(it -> it.number == databaseNumber)
            .ifPresent(it -> it.change(db -> db.replace(db.record().scrubbedAt(time)))));
  }

  @Override
  public void markDamaged(String problem) {
    // The result of the task is ignored. If the task fails, the database has already failed, and
    // the peer reports that failure.
    for (var liveDatabase : working().stream().toList()) {
      CompletableFuture.runAsync(() -> markDamaged(liveDatabase, problem), readers(Workload.WRITE));
    }
  }

  private void markDamaged(LiveDatabase liveDatabase, String problem) {
    markDamaged(liveDatabase.number, "the data of " + name() + " " + problem, false);
  }

  /**
   * Marks a database as damaged and stops the peer. Does nothing if that database is no longer the
   * current one.
   *
   * @param isOutvoted true if the reason is that the data differs from the majority of the
   *     replicas. This data may still be the correct data, so the {@link Quarantine} keeps the
   *     files until an operator allows their deletion or an erasure requires it
   */
  public void markDamaged(long databaseNumber, String reason, boolean isOutvoted) {
    runLocked(() -> {
      for (var damaged : existing().filter(it -> it.number == databaseNumber).stream().toList()) {
        if (isOutvoted) {
          node.onDropped().accept(erasureOf(damaged), false);
          node.quarantine().markOutvoted(directory.databasePath(databaseNumber));
        }
        damaged.change(it -> damaged.latch.fail(it.engine().markDamaged(reason)));
      }
    });
  }

  /**
   * Returns a message for the node's status if the current database is marked as damaged and has
   * not been moved to the quarantine, or empty otherwise.
   */
  public Optional<String> problem() {
    return locked(
        () -> directory.live().map(directory::databasePath).flatMap(node.quarantine()::problemOf));
  }

  // Erasure and disk space.

  private static Optional<PendingErasure> erasureOf(LiveDatabase liveDatabase) {
    return liveDatabase.database.record().erasureMark().map(PendingErasure::at);
  }

  /**
   * Returns a summary of the deleted data that may still be in the files of the current database,
   * or empty if the data of all deletions that the peer has applied has been erased. If the
   * database cannot be opened or written, the result is based on the last known {@link
   * ErasureMark}, if any, so that the node still notices a missed erasure deadline.
   */
  public Optional<PendingErasure> pendingErasure() {
    synchronized (lock) {
      try {
        return locked(() -> upToDate().flatMap(Replica::erasureOf));
      } catch (StoreException e) {
        return live.flatMap(Replica::erasureOf).or(() -> erasureAtFailure);
      }
    }
  }

  /**
   * Starts an erasure, which removes the data of all deletions that the peer has applied so far
   * from the database's files. Returns empty if there is no {@link #pendingErasure}.
   */
  public Optional<ReplicaErasure> beginErasure() {
    return locked(() -> upToDate().filter(it -> erasureOf(it).isPresent()).map(this::beginErasure));
  }

  private ReplicaErasure beginErasure(LiveDatabase liveDatabase) {
    liveDatabase.change(ReplicaDatabase::beginErasure);
    return new ReplicaErasure(this, liveDatabase, liveDatabase.database.record().lastBatch());
  }

  void endErasure(LiveDatabase liveDatabase) {
    runLocked(() -> {
      if (!liveDatabase.isRetired()) {
        liveDatabase.change(ReplicaDatabase::endErasure);
      }
    });
    liveDatabase.persist(StorageEngine::flush);
  }

  /**
   * Deletes the checkpoints and retained batches that are no longer needed. If a large amount of
   * retained batches has been deleted at once, this method also runs a compaction to free their
   * disk space.
   */
  void deleteUnneeded() {
    releaseAndDelete();
    locked(() -> working().filter(it -> it.database.takeLargeRelease()))
        .ifPresent(it -> it.persist(engine -> engine.compact(BATCHES)));
  }

  /**
   * Compacts the data to free the disk space of deleted keys, if there may be any, and returns true
   * if it ran a compaction. This method starts no compaction while a checkpoint exists, because the
   * checkpoint keeps the old table files, so compacting would only double the disk usage.
   *
   * @param isUrgent true if the disk is nearly full. The database knows only of the deletions since
   *     it was opened, and normally only those cause a compaction. An urgent call also compacts
   *     without any known deletion, unless this method has already compacted the database since it
   *     was opened
   */
  boolean compactDeletions(boolean isUrgent) {
    var due =
        locked(() ->
            working()
                .filter(it -> checkpoints.ids().isEmpty())
                .filter(it -> it.database.takeDeletions(isUrgent)));
    due.ifPresent(it -> it.persist(engine -> engine.compact(DATA)));
    return due.isPresent();
  }

  // Reassigning, deleting and closing the replica.

  /**
   * Durably assigns the replica's data to the new Raft group that an operator bootstraps from this
   * replica after a loss of quorum. An unfinished copy is discarded, because it comes from the old
   * group and the deletions of the new group would never reach it.
   *
   * @param hasMissedData true if the database ended before the batch that the peer's Raft snapshot
   *     names. The snapshot contains no data, so it cannot supply the missing batches. The method
   *     then fails if the quarantine contains a database of this replica, because that database may
   *     hold the last copy of the missing data
   * @return the state of the group's Raft state machine after the last stored batch, which includes
   *     the number of that batch and a running hash of all batches
   */
  Fence reassign(GroupId newGroup, boolean hasMissedData) {
    var fence =
        locked(() -> {
          var stored = stored();
          if (hasMissedData) {
            node.quarantine().requireEmpty(group, peer);
          }
          discardCopy();
          if (stored.lastBatch() > 0) {
            live.orElseThrow().change(it -> it.reassign(newGroup, stored.fence()));
            retention.archived(0);
          }
          return stored.fence();
        });
    flush();
    return fence;
  }

  /** Durably deletes the replica's database and any unfinished copy. The peer must have stopped. */
  void erase() {
    runLocked(() -> {
      var removed = upToDate();
      discardCopy();
      try {
        node.onDropped().accept(removed.flatMap(Replica::erasureOf), true);
        live = Optional.empty();
        removed.ifPresent(LiveDatabase::retire);
        removed.ifPresent(it -> directory.remove(it.number));
        directory.deleteIfEmpty();
      } finally {
        detach();
      }
    });
  }

  /**
   * Disconnects the peer and fails the current latch, so that no existing run of the peer can write
   * or read afterwards. All waiting readers fail too.
   */
  private void detach() {
    checkLocked();
    binding.ifPresent(ReplicaBinding::stop);
    binding = Optional.empty();
    node.limits().remove(name());
    latch.get().fail(absent());
    waiters.failAll(absent());
  }

  void close() {
    synchronized (lock) {
      isClosed = true;
      detach();
      live.ifPresent(it -> it.database.close());
    }
  }
}
