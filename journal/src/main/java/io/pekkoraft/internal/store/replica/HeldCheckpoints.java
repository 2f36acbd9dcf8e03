package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Tracks the {@link Checkpoint}s that one replica holds for backups and for copies to other nodes,
 * and creates and deletes their files. A checkpoint consists of the files of the replica's database
 * as of one batch of writes. While a checkpoint exists, the replica normally also retains the later
 * batches, so that the receiver can catch up.
 *
 * <p>A checkpoint may contain data that has since been deleted, so an erasure (the removal of
 * deleted data from all files of the node) must not overlook any checkpoint. Files are created and
 * deleted while writes continue, so a checkpoint is registered here before its first file is
 * created, and stays registered until its last file has been deleted. An <em>ended</em> checkpoint
 * is marked for deletion: it can no longer be read, but its files may still exist.
 *
 * <p>This class is thread-safe. Its monitor guards only the fields, and is never held during I/O.
 */
final class HeldCheckpoints {
  private final String group;
  private final PeerId peer;
  private final StoreFiles files;
  private final ReplicaDirectory directory;

  private final Map<Long, Checkpoint> complete = new TreeMap<>();
  private final Set<Long> ended = new TreeSet<>();

  /** The ids of the checkpoints whose files a thread is currently creating or deleting. */
  private final Set<Long> inWork = new TreeSet<>();

  /**
   * Maps the id of a checkpoint to the number of a batch that the checkpoint includes. The replica
   * normally retains the later batches for as long as the id is in this map.
   */
  private final Map<Long, Long> retainedAfter = new TreeMap<>();

  HeldCheckpoints(String group, PeerId peer, StoreFiles files, ReplicaDirectory directory) {
    this.group = group;
    this.peer = peer;
    this.files = files;
    this.directory = directory;
  }

  /**
   * Registers the checkpoints that an earlier process has left on disk. A checkpoint without a
   * valid manifest (the file that lists its files) is marked for deletion. This applies to an
   * unfinished checkpoint, and to a checkpoint for a backup, whose manifest is never written to
   * disk.
   */
  void load() {
    for (var id : directory.checkpointIds()) {
      var found = Checkpoint.readFrom(files, directory.checkpoint(id));
      found.ifPresent(it -> begin(id, it.position().batch()));
      finish(id, found);
    }
  }

  // Creating checkpoints.

  /**
   * Registers a new checkpoint, and starts retaining the batches after {@code batch}. The
   * checkpoint's files will include at least the batches up to {@code batch}.
   */
  synchronized void begin(long id, long batch) {
    inWork.add(id);
    retainedAfter.put(id, batch);
  }

  /**
   * Creates the files of a checkpoint that has been registered with {@link #begin}, and returns its
   * manifest. If the creation fails, the checkpoint is deleted.
   */
  Checkpoint make(
      long id, Checkpoint.Purpose purpose, GroupId groupId, Supplier<LiveDatabase> live) {
    var made = Optional.<Checkpoint>empty();
    try {
      made = Optional.of(StoreException.translating(() -> fill(id, purpose, groupId, live.get())));
    } finally {
      finish(id, made);
      deleteEnded();
    }
    return require(id);
  }

  private Checkpoint fill(long id, Checkpoint.Purpose purpose, GroupId groupId, LiveDatabase live) {
    var path = directory.checkpoint(id);
    live.persist(StorageEngine::flush);
    files.createDirectory(path);
    var linked = live.inspect(it -> it.checkpoint(path)).orElseThrow(() -> gone(id));
    // Read the checkpoint's last batch from its own files, because the flush may have included
    // batches that were stored after the checkpoint was registered.
    var record = live.recordIn(files, path);
    var named = record.lastBatch() == 0 ? record.at(groupId, record.fence()) : record;
    var checkpoint = new Checkpoint(group, peer, id, purpose, named, linked);
    if (purpose == Checkpoint.Purpose.COPY) {
      checkpoint.writeTo(files, path);
    }
    return checkpoint;
  }

  /**
   * Records that the creation of a checkpoint is over. The checkpoint becomes readable, unless the
   * creation failed or {@link #end} was called in the meantime.
   *
   * @param made the manifest of the checkpoint, or empty if the creation failed
   */
  private synchronized void finish(long id, Optional<Checkpoint> made) {
    inWork.remove(id);
    if (made.isEmpty() || ended.contains(id)) {
      ended.add(id);
      retainedAfter.remove(id);
    } else {
      complete.put(id, made.get());
    }
  }

  // Reading checkpoints.

  /** Returns the checkpoints that are complete and can be read. */
  synchronized List<Checkpoint> complete() {
    return List.copyOf(complete.values());
  }

  /**
   * Returns the ids of all checkpoints that may have files on disk, including the checkpoints that
   * are being created or are waiting for deletion.
   */
  synchronized Set<Long> ids() {
    var ids = new TreeSet<>(complete.keySet());
    ids.addAll(inWork);
    ids.addAll(ended);
    return ids;
  }

  private synchronized Checkpoint require(long id) {
    return Optional.ofNullable(complete.get(id)).orElseThrow(() -> gone(id));
  }

  private StoreException gone(long id) {
    return new StoreException(
        "Replica "
            + group
            + "/"
            + peer
            + " no longer has the checkpoint "
            + id
            + " (the files held for a backup or a copy): the replica's node has restarted, the"
            + " checkpoint's lease has expired, an erasure of deleted data was due, the disk is"
            + " full, or the files are damaged.");
  }

  /**
   * Reads up to {@code maxBytes} from one file of a checkpoint. See {@link Replica#readCheckpoint}.
   */
  Bytes read(long id, String file, long offset, int maxBytes) {
    if (require(id).file(file).isEmpty() || offset < 0) {
      throw new IllegalArgumentException("The checkpoint has no byte " + offset + " of " + file);
    }
    var path = directory.checkpoint(id).resolve(file);
    return StoreException.translating(() -> files.read(path, offset, maxBytes));
  }

  // Retaining batches.

  /**
   * Returns the number of the batch after which the replica must retain batches for its
   * checkpoints, or empty if the replica is not retaining batches for any checkpoint.
   */
  synchronized Optional<Long> retainedAfter() {
    return retainedAfter.values().stream().reduce(Math::min);
  }

  /** Stops retaining batches for the existing checkpoints. The checkpoints keep their files. */
  synchronized void stopRetaining() {
    retainedAfter.clear();
  }

  // Deleting checkpoints.

  /**
   * Marks a checkpoint for deletion, and stops retaining batches for it. Its files remain until
   * {@link #deleteEnded} is called. This method is idempotent.
   */
  synchronized void end(long id) {
    if (complete.remove(id) != null || inWork.contains(id)) {
      ended.add(id);
      retainedAfter.remove(id);
    }
  }

  /**
   * Deletes the files of the checkpoints that are marked for deletion, except for checkpoints that
   * another thread is still creating or deleting. If a deletion fails, a later call retries it.
   */
  void deleteEnded() {
    for (var next = beginDeletion(); next.isPresent(); next = beginDeletion()) {
      var path = directory.checkpoint(next.get());
      var isDeleted = false;
      try {
        StoreException.translating(() -> Checkpoint.deleteDirectory(files, path));
        isDeleted = true;
      } finally {
        endDeletion(next.get(), isDeleted);
      }
    }
  }

  private synchronized Optional<Long> beginDeletion() {
    var next = ended.stream().filter(id -> !inWork.contains(id)).findFirst();
    next.ifPresent(inWork::add);
    return next;
  }

  private synchronized void endDeletion(long id, boolean isDeleted) {
    inWork.remove(id);
    if (isDeleted) {
      ended.remove(id);
    }
  }
}
