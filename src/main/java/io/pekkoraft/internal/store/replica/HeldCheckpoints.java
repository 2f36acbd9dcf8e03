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
 * The checkpoints that a replica holds for others. Their files are made and deleted while writes go
 * on, so a checkpoint counts from before its first file until after its last one: an erasure must
 * not miss it.
 *
 * <p>Thread-safe. The monitor guards only the fields, and is never held during I/O.
 */
final class HeldCheckpoints {
  private final String group;
  private final PeerId peer;
  private final StoreFiles files;
  private final ReplicaDirectory directory;

  private final Map<Long, Checkpoint> complete = new TreeMap<>();
  private final Set<Long> ended = new TreeSet<>();

  /** Those whose files a thread is making or deleting. */
  private final Set<Long> inWork = new TreeSet<>();

  /** The batch at which each checkpoint was begun, as long as it retains the later ones. */
  private final Map<Long, Long> retainedAfter = new TreeMap<>();

  HeldCheckpoints(String group, PeerId peer, StoreFiles files, ReplicaDirectory directory) {
    this.group = group;
    this.peer = peer;
    this.files = files;
    this.directory = directory;
  }

  /** Finds those of an earlier process. One without a manifest is unfinished, or of a backup. */
  void load() {
    for (var id : directory.checkpointIds()) {
      var found = Checkpoint.readFrom(files, directory.checkpoint(id));
      found.ifPresent(it -> begin(id, it.position().batch()));
      finish(id, found);
    }
  }

  // Making.

  /** Retains the batches after this one, which the checkpoint will include in any case. */
  synchronized void begin(long id, long batch) {
    inWork.add(id);
    retainedAfter.put(id, batch);
  }

  /** Makes the files of a checkpoint that has begun. After a failure, it has ended. */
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
    // The flush may have included later batches, so only the files know their position.
    var record = live.recordIn(files, path);
    var named = record.lastBatch() == 0 ? record.at(groupId, record.fence()) : record;
    var checkpoint = new Checkpoint(group, peer, id, purpose, named, linked);
    if (purpose == Checkpoint.Purpose.COPY) {
      checkpoint.writeTo(files, path);
    }
    return checkpoint;
  }

  /**
   * @param made empty if that has failed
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

  // Reading.

  /** Those that can be read. */
  synchronized List<Checkpoint> complete() {
    return List.copyOf(complete.values());
  }

  /** All that may have files. */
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
            + ": its node has restarted, its lease has ended, an erasure was due, its disk is full,"
            + " or its files are damaged.");
  }

  /** See {@link Replica#readCheckpoint}. */
  Bytes read(long id, String file, long offset, int maxBytes) {
    if (require(id).file(file).isEmpty() || offset < 0) {
      throw new IllegalArgumentException("The checkpoint has no byte " + offset + " of " + file);
    }
    var path = directory.checkpoint(id).resolve(file);
    return StoreException.translating(() -> files.read(path, offset, maxBytes));
  }

  // Retaining batches.

  /** The checkpoints need the batches after this one; empty if they need none. */
  synchronized Optional<Long> retainedAfter() {
    return retainedAfter.values().stream().reduce(Math::min);
  }

  /** The present checkpoints keep their files, but no longer any batches. */
  synchronized void stopRetaining() {
    retainedAfter.clear();
  }

  // Deleting.

  /** Idempotent. The files stay until {@link #deleteEnded}. */
  synchronized void end(long id) {
    if (complete.remove(id) != null || inWork.contains(id)) {
      ended.add(id);
      retainedAfter.remove(id);
    }
  }

  /** Leaves out those that are still being made. A deletion that fails is begun again later. */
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
