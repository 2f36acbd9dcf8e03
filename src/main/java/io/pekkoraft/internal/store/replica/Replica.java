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
 * The data of one replica on this node. It alone changes the replica's {@link ReplicaDirectory} and
 * {@link ReplicaDatabase}, and it outlives the restarts of its peer.
 *
 * <p><b>Writes.</b> A peer must not wait for the disk, so applying a batch only puts it into a
 * queue. A background thread later stores the whole queue in one atomic write. Any other thread
 * that needs the queued batches, such as a reader, stores them itself instead of waiting. That is
 * why this class has a lock and is no actor.
 *
 * <p><b>Failures.</b> A failed write is treated like a crash: the peer stops, and the next use
 * opens the database again. If it is damaged, it then moves into the {@link Quarantine}. The other
 * replicas of the node are not affected.
 *
 * <p><b>The lock</b> is held during I/O, so the actor of the peer never takes it. Reads, flushes,
 * compactions and the files of checkpoints run without it. Thread-safe. Unless they say otherwise,
 * the methods block, and throw a {@link StoreException} if the disk fails.
 */
public final class Replica implements ReplicaStore {
  private final String group;
  private final PeerId peer;
  private final Shared node;
  private final StoreFiles files;
  private final BatchQueue queue;
  private final BatchWaiters waiters;
  private final HeldCheckpoints checkpoints;

  /** Fails with the database, and is then replaced. Each run of the peer keeps its own. */
  private final AtomicReference<FailureLatch> latch = new AtomicReference<>(new FailureLatch());

  private volatile Optional<ReplicaBinding> binding = Optional.empty();

  /** Guards the fields below. The volatile ones may be read without it. */
  private final Object lock = new Object();

  private final ReplicaDirectory directory;
  private final BatchRetention retention;

  /**
   * The open read handles that are told of each stored batch, for a comparison between replicas.
   */
  private final List<PinnedHandle> recordingHandles = new ArrayList<>();

  private volatile Optional<LiveDatabase> live = Optional.empty();
  private volatile long retainedBytes;
  private Optional<UnfinishedCopy> copy = Optional.empty();

  /** The latch under which the directory was last read; empty before the first use. */
  private Optional<FailureLatch> openedUnder = Optional.empty();

  /** The mark of a database that has failed, until it is open again or in the quarantine. */
  private Optional<PendingErasure> erasureAtFailure = Optional.empty();

  private boolean isClosed;

  /**
   * What the replicas of a node share.
   *
   * @param onDropped see {@link DroppedReplicas#add}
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

  /** {@code group/peer} */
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

  /** A violation is treated like a failed write, whichever thread has found it. */
  private void checkLocked() {
    try {
      Invariant.checkHeld(lock);
    } catch (Invariant.Violation bug) {
      throw currentLatch().fail(bug);
    }
  }

  // Opening.

  private FailureLatch currentLatch() {
    return latch.updateAndGet(it -> it.hasFailed() ? new FailureLatch() : it);
  }

  /** The live generation if it is open and has not failed. Does not block. */
  private Optional<LiveDatabase> working() {
    return live.filter(it -> !it.latch.hasFailed());
  }

  /** The live generation, if there is one. Opens it at the first use, and after a failure. */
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
      // Before any batch is stored, because a checkpoint retains those that the log replays.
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
        // The damage may come from the source of the last copy, so the next must not resume there.
        Checkpoint.deleteDirectory(files, directory.copy());
        copy = Optional.empty();
      }
      // They share the damaged files.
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

  /** Like {@link #existing}, but creates an empty database if there is none. */
  private LiveDatabase existingOrNew() {
    if (existing().isEmpty()) {
      var current = openedUnder.orElseThrow();
      current.guard(() -> open(directory.newNumber(), current));
    }
    return live.orElseThrow();
  }

  /** The generation after all batches that the peer has applied. */
  private Optional<LiveDatabase> upToDate() {
    storeQueued();
    return existing();
  }

  /** The record after all batches that the peer has applied. */
  public StoredReplica stored() {
    return locked(() -> upToDate().map(it -> it.database.record()).orElse(StoredReplica.NONE));
  }

  // The peer and its batches.

  /** Begins a run of the peer. Does not block. */
  ReplicaBinding attach() {
    var created =
        new ReplicaBinding(this, currentLatch(), node.environment().spareBytes(), node.copier());
    waiters.stored(0); // A database that is opened again has lost its unflushed batches.
    binding = Optional.of(created);
    node.limits().add(name());
    return created;
  }

  /** Whether a peer has been started on it. Does not block. */
  boolean isAttached() {
    return binding.isPresent();
  }

  /** Whether its peer runs in a group, and has not failed. Does not block. */
  boolean isRunning() {
    return binding.filter(ReplicaBinding::isRunning).isPresent();
  }

  private ReplicaBinding binding() {
    return binding.orElseThrow(this::absent);
  }

  private StoreException absent() {
    return new StoreException("Replica " + name() + " does not run on this node.");
  }

  /** The last batch that the peer has applied; empty unless it runs here, in a group. */
  public Optional<BatchPosition> position() {
    return binding.flatMap(ReplicaBinding::position);
  }

  /** See {@link BatchQueue#isFullFor}. Does not block. */
  boolean isQueueFullFor(ReplicaBinding source) {
    return queue.isFullFor(source);
  }

  /** Queues a batch. The first batch in the queue schedules the write for all. Does not block. */
  void enqueue(BatchQueue.Queued batch) {
    if (queue.add(batch)) {
      node.environment().writer().execute(this::writeInBackground);
    }
  }

  private void writeInBackground() {
    try {
      writeQueued();
    } catch (StoreException e) {
      // The latch has told the peer.
    }
  }

  void writeQueued() {
    runLocked(this::storeQueued);
  }

  /** Skips the batches that are stored already, which a peer applies again after a restart. */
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
    liveDatabase.change(
        it -> {
          checkContinues(it.record(), batches);
          it.append(batches, retention.hasReaders());
        });
    if (retention.giveUpIfTooLarge(database.backlog(), database.record().lastBatch())) {
      releaseUnneeded(liveDatabase);
    }
    retainedBytes = database.backlog().bytes();
    // This must follow the write: a reader that is woken expects to find its batch.
    waiters.stored(database.record().lastBatch());
  }

  /** A batch is derived from the data after the one before it, and fits no other. */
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
    // A generation that is retired meanwhile has a durable and newer successor.
    locked(this::upToDate).ifPresent(it -> it.persist(StorageEngine::flush));
  }

  // Reading.

  /** A read handle that lacks the queued batches. */
  ReplicaHandle handle(ReplicaBinding source) {
    return working().orElseGet(() -> locked(() -> openFor(source))).handle(source);
  }

  /** A run that has failed must not create the directory of a removed replica again. */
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

  /** Like {@link #read}, on a read handle with all batches that the peer has applied so far. */
  public <T> CompletionStage<T> readApplied(Workload workload, Function<ReadHandle, T> reader) {
    return onReaderThread(workload, () -> binding().read(0, /* withQueued= */ true, reader));
  }

  private <T> CompletionStage<T> onReaderThread(Workload workload, Supplier<T> read) {
    var result = new CompletableFuture<T>();
    readers(workload)
        .execute(
            () -> {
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

  /** Pins the data after all batches that the peer has applied. The peer must run here. */
  public PinnedHandle pin() {
    var source = binding();
    return new PinnedHandle(source, source.handle(true));
  }

  /**
   * Like {@link #pin}, but the read handle also records the following batches, for a comparison.
   */
  public PinnedHandle pinAndRecord() {
    return locked(
        () -> {
          var handle = pin();
          recordingHandles.add(handle);
          return handle;
        });
  }

  // Retained batches.

  /** The retained batches that follow a position, until they reach {@code maxBytes}. */
  public RetainedBatches.Page batchesAfter(BatchPosition after, int maxBytes) {
    return locked(() -> upToDate().filter(it -> isOfGroup(it, after)))
        .flatMap(it -> it.inspect(engine -> RetainedBatches.read(engine, after, maxBytes)))
        .orElseGet(() -> new RetainedBatches.Page(List.of(), after.digest()));
  }

  private static boolean isOfGroup(LiveDatabase liveDatabase, BatchPosition position) {
    return liveDatabase.database.record().group().value() == position.group();
  }

  /** Whether its peer runs in the group of a position. Does not block. */
  boolean isOfGroup(BatchPosition position) {
    return binding.filter(it -> it.group().value() == position.group()).isPresent();
  }

  /** The size of the retained batches. Does not block. */
  public long retainedBytes() {
    return working().isPresent() ? retainedBytes : 0;
  }

  /** Releases the archived batches. A group that the archive does not name may be new. */
  void releaseArchived(List<BatchPosition> archived) {
    runLocked(
        () -> {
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

  // Checkpoints for others.

  /**
   * Makes a checkpoint with all batches that the peer has applied, and retains the later ones until
   * it is deleted. It outlasts the removal of this replica, but not its damage.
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

  /** The first use of a replica finds the checkpoints of an earlier process. */
  private HeldCheckpoints loadedCheckpoints() {
    locked(this::existing);
    return checkpoints;
  }

  /** The checkpoints that can be read. */
  public List<Checkpoint> checkpoints() {
    return loadedCheckpoints().complete();
  }

  /** The ids of all checkpoints that may have files, also while they are made or deleted. */
  public Set<Long> checkpointIds() {
    return loadedCheckpoints().ids();
  }

  /** Reads raw bytes, which the reader must verify; fewer than {@code maxBytes} at the end. */
  public Bytes readCheckpoint(long id, String file, long offset, int maxBytes) {
    return loadedCheckpoints().read(id, file, offset, maxBytes);
  }

  /** Idempotent. A checkpoint that is still being made is deleted when that has ended. */
  public void deleteCheckpoint(long id) {
    loadedCheckpoints().end(id);
    releaseAndDelete();
  }

  private void releaseAndDelete() {
    runLocked(() -> working().ifPresent(this::releaseUnneeded));
    checkpoints.deleteEnded();
  }

  // The copy of another replica.

  /** Begins or resumes a copy. The data stays as it is until {@link #switchToCopy}. */
  public UnfinishedCopy beginCopy(Checkpoint checkpoint) {
    return locked(
        () -> {
          binding().requireOwnGroup(checkpoint);
          // An erasure discards a copy before it clears its mark, so one that resumes has it still.
          if (!unfinishedCopy().equals(Optional.of(checkpoint))) {
            node.onDropped()
                .accept(checkpoint.replica().erasureMark().map(PendingErasure::at), false);
          }
          copy = Optional.of(UnfinishedCopy.begin(files, directory.copy(), checkpoint));
          return copy.get();
        });
  }

  /** The source of the copy, from {@link #beginCopy} until {@link #discardCopy}. */
  public Optional<Checkpoint> unfinishedCopy() {
    return locked(
        () -> {
          existing();
          return copy.map(UnfinishedCopy::checkpoint);
        });
  }

  /** How many bytes of an unfinished copy have arrived; 0 after the switch. */
  public long copiedBytes() {
    return StoreException.translating(() -> UnfinishedCopy.bytesIn(files, directory.copy()));
  }

  /** Ends a copy, whether or not the replica has switched to it. Idempotent. */
  public void discardCopy() {
    runLocked(
        () -> {
          existing();
          if (copy.isPresent() || !files.list(directory.copy()).isEmpty()) {
            Checkpoint.deleteDirectory(files, directory.copy());
            copy = Optional.empty();
          }
        });
  }

  /**
   * Durably replaces the data by the copy, which must have all its files. A crash leaves the
   * replica with one of the two, and never with less than it had.
   *
   * @return false if the replica is as new already, because it must not go back
   */
  public boolean switchToCopy() {
    return locked(
        () -> {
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

  /** Builds the next generation. A failure leaves the live one as it is. */
  private void prepare(UnfinishedCopy complete) {
    checkLocked();
    files.delete(directory.unused());
    try {
      complete.buildIn(directory.unused(), node.environment().clock());
    } catch (StorageEngine.Failure e) {
      // The next opening deletes these links, if this fails too.
      currentLatch().guard(() -> files.delete(directory.unused()));
      if (e instanceof StorageEngine.Damaged) {
        discardCopy();
      }
      throw e;
    }
  }

  private void switchTo(Path prepared) {
    var old = existingOrNew();
    old.latch.guard(
        () -> {
          node.onDropped().accept(erasureOf(old), old.database.record().lastBatch() > 0);
          open(directory.promote(prepared), old.latch);
          old.retire();
          directory.cleanUp();
        });
    waiters.stored(live.orElseThrow().database.record().lastBatch());
  }

  /**
   * Stores batches that the source of a copy has retained, like those of the log.
   *
   * @return false if the replica is not at {@code after}, which changes nothing
   * @throws IllegalArgumentException if the batches do not lead to the digest of their page
   */
  public boolean catchUp(BatchPosition after, RetainedBatches.Page page) {
    if (after.after(page.batches()).digest() != page.digest()) {
      throw new IllegalArgumentException(
          "The batches after batch " + after.batch() + " have a wrong digest.");
    }
    return locked(
        () -> {
          var group = binding().group(); // The record of an empty replica names none.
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

  // Damage.

  /** Identifies the live database. A copy has a new number; 0 if there is no database. */
  public long databaseNumber() {
    return locked(this::existing).map(it -> it.number).orElse(0L);
  }

  /** Does not block. */
  public ReplicaFiles files() {
    return new ReplicaFiles(files, () -> locked(this::existing));
  }

  /** Records that all data of a generation was compared, and is sound, if that is still live. */
  public void confirm(long databaseNumber, Instant time) {
    runLocked(
        () ->
            working()
                .filter(it -> it.number == databaseNumber)
                .ifPresent(it -> it.change(db -> db.replace(db.record().scrubbedAt(time)))));
  }

  @Override
  public void markDamaged(String problem) {
    // If this fails, the database has already failed, and its peer reports that.
    for (var liveDatabase : working().stream().toList()) {
      CompletableFuture.runAsync(() -> markDamaged(liveDatabase, problem), readers(Workload.WRITE));
    }
  }

  private void markDamaged(LiveDatabase liveDatabase, String problem) {
    markDamaged(liveDatabase.number, "the data of " + name() + " " + problem, false);
  }

  /**
   * Stops the peer, and gives up a generation, if that is still live.
   *
   * @param isOutvoted whether its files must stay in the {@link Quarantine} until they are released
   */
  public void markDamaged(long databaseNumber, String reason, boolean isOutvoted) {
    runLocked(
        () -> {
          for (var damaged :
              existing().filter(it -> it.number == databaseNumber).stream().toList()) {
            if (isOutvoted) {
              node.onDropped().accept(erasureOf(damaged), false);
              node.quarantine().markOutvoted(directory.databasePath(databaseNumber));
            }
            damaged.change(it -> damaged.latch.fail(it.engine().markDamaged(reason)));
          }
        });
  }

  /** For the status: the damage of a database that has not been moved aside. */
  public Optional<String> problem() {
    return locked(
        () -> directory.live().map(directory::databasePath).flatMap(node.quarantine()::problemOf));
  }

  // Erasure and disk space.

  private static Optional<PendingErasure> erasureOf(LiveDatabase liveDatabase) {
    return liveDatabase.database.record().erasureMark().map(PendingErasure::at);
  }

  /**
   * Empty if all deletions that the peer has applied are erased from the live database. If that has
   * failed, the last known mark counts, so that the node still notices a missed deadline.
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

  /** Covers each deletion that the peer has applied. Empty without a {@link #pendingErasure}. */
  public Optional<ReplicaErasure> beginErasure() {
    return locked(() -> upToDate().filter(it -> erasureOf(it).isPresent()).map(this::beginErasure));
  }

  private ReplicaErasure beginErasure(LiveDatabase liveDatabase) {
    liveDatabase.change(ReplicaDatabase::beginErasure);
    return new ReplicaErasure(this, liveDatabase, liveDatabase.database.record().lastBatch());
  }

  void endErasure(LiveDatabase liveDatabase) {
    runLocked(
        () -> {
          if (!liveDatabase.isRetired()) {
            liveDatabase.change(ReplicaDatabase::endErasure);
          }
        });
    liveDatabase.persist(StorageEngine::flush);
  }

  /** Deletes the checkpoints and batches that are no longer needed, and frees their space. */
  void deleteUnneeded() {
    releaseAndDelete();
    locked(() -> working().filter(it -> it.database.takeLargeRelease()))
        .ifPresent(it -> it.persist(engine -> engine.compact(BATCHES)));
  }

  /**
   * Frees the space of deleted data, and returns whether there may have been any. It waits for the
   * end of all checkpoints: they keep the old tables, so it would only double the space.
   */
  boolean compactDeletions(boolean isUrgent) {
    var due =
        locked(
            () ->
                working()
                    .filter(it -> checkpoints.ids().isEmpty())
                    .filter(it -> it.database.takeDeletions(isUrgent)));
    due.ifPresent(it -> it.persist(engine -> engine.compact(DATA)));
    return due.isPresent();
  }

  // The end.

  /**
   * Durably hands the data to the new Raft group that an operator founds from it after the loss of
   * a quorum, and returns the fence after its last batch. An unfinished copy is dropped: it comes
   * from the old group, so the deletions of the new one would never reach it.
   */
  Fence reassign(GroupId newGroup, boolean hasMissedData) {
    var fence =
        locked(
            () -> {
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

  /** Durably deletes the data, after the peer has stopped. */
  void erase() {
    runLocked(
        () -> {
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

  /** Ends all runs of the peer, so that none writes or reads afterwards. */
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
