package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.nio.ByteBuffer;
import java.util.List;

/** Converts between the event store's values and their stored forms in a backup. */
public final class SavedEventGroups {
  private SavedEventGroups() {}

  static BackupManifest.EventGroup describe(Checkpoint checkpoint, BatchPosition end) {
    var source = checkpoint.replica();
    return new BackupManifest.EventGroup(
        describe(end),
        checkpoint.files().stream().map(SavedEventGroups::describe).toList(),
        source.lastScrub(),
        source.erasureMark());
  }

  static SavedPosition describe(BatchPosition position) {
    return new SavedPosition(position.group(), position.batch(), position.digest());
  }

  static BackupManifest.CheckpointFile describe(StoredFile file) {
    return new BackupManifest.CheckpointFile(file.name(), file.size(), file.checksum());
  }

  public static List<BatchPosition> positions(List<SavedPosition> saved) {
    return saved.stream()
        .map(it -> new BatchPosition(it.group(), it.batch(), it.digest()))
        .toList();
  }

  /** Encodes batches as a chunk of the file that {@link BackupManifest#batchesOf} names. */
  static Bytes encodeBatches(List<Mutations> batches) {
    var size = batches.stream().mapToInt(batch -> Integer.BYTES + batch.size()).sum();
    var buffer = ByteBuffer.allocate(size);
    batches.forEach(batch -> batch.bytes().copyTo(buffer.putInt(batch.size())));
    return Bytes.wrap(buffer.array());
  }

  /** Returns the Raft snapshot with which the log of a restored event group starts. */
  public static NewGroup.Content firstSnapshot(NewGroup group, FounderStorage node) {
    return NewGroup.contentOf(
        node.system(), new ReplicaStateMachine(), NewStore.fenceOf(group.id()));
  }
}
