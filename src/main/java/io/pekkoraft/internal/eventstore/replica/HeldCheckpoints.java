package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.StoreFiles;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The checkpoints that a replica holds for others. Their files are made and deleted while writes go
 * on, so a checkpoint counts from before its first file until after its last one: an erasure must
 * not miss it. Not thread-safe.
 */
final class HeldCheckpoints {
  private final Retention retention;
  private final Map<Long, Checkpoint> complete = new TreeMap<>();
  private final Set<Long> ended = new TreeSet<>();

  /** Those whose files a thread is making or deleting. */
  private final Set<Long> inWork = new TreeSet<>();

  HeldCheckpoints(Retention retention) {
    this.retention = retention;
  }

  /** Finds those of an earlier process. One without a manifest is unfinished, or of a backup. */
  void load(StoreFiles files, ReplicaDirectory directory) {
    for (var id : directory.checkpointIds()) {
      var found = Checkpoint.readFrom(files, directory.checkpoint(id));
      if (found.isPresent()) {
        begin(id, found.get().position().batch());
        finish(id, found);
      } else {
        ended.add(id);
      }
    }
  }

  /** Retains the batches after this one, which the checkpoint will include in any case. */
  void begin(long id, long batch) {
    inWork.add(id);
    retention.hold(id, batch);
  }

  /**
   * @param made empty if that has failed
   * @return empty also if it has been ended meanwhile
   */
  Optional<Checkpoint> finish(long id, Optional<Checkpoint> made) {
    if (made.isEmpty()) {
      end(id);
    }
    inWork.remove(id);
    made.filter(it -> !ended.contains(id)).ifPresent(it -> complete.put(id, it));
    return find(id);
  }

  void end(long id) {
    if (complete.remove(id) != null || inWork.contains(id)) {
      ended.add(id);
      retention.endHold(id);
    }
  }

  /** Lets the caller delete the files of a checkpoint that has ended, if there is one. */
  Optional<Long> beginDeletion() {
    var next = ended.stream().filter(id -> !inWork.contains(id)).findFirst();
    next.ifPresent(inWork::add);
    return next;
  }

  /** A deletion that has failed is begun again later. */
  void endDeletion(long id, boolean isDeleted) {
    inWork.remove(id);
    if (isDeleted) {
      ended.remove(id);
    }
  }

  Optional<Checkpoint> find(long id) {
    return Optional.ofNullable(complete.get(id));
  }

  List<Checkpoint> complete() {
    return List.copyOf(complete.values());
  }

  /** All that may have files. */
  Set<Long> ids() {
    var ids = new TreeSet<>(complete.keySet());
    ids.addAll(inWork);
    ids.addAll(ended);
    return ids;
  }
}
