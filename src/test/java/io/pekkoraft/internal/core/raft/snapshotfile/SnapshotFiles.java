package io.pekkoraft.internal.core.raft.snapshotfile;

import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.CONFIGURATION;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/** Writes, reads and lists snapshot files in tests. */
final class SnapshotFiles {
  static final int CHUNK_BYTES = 10_000;
  static final long SYNC_BYTES = 100_000;

  private SnapshotFiles() {}

  static FileSnapshotStorage open(Path directory) {
    return FileSnapshotStorage.open(directory, SYNC_BYTES, WriteThrottle.Pause.NONE);
  }

  /** Writes and commits a snapshot whose last entry has this index and term 3. */
  static SnapshotMeta write(SnapshotStorage storage, long index, byte[] content) {
    try (var writing =
        storage.write(new LogPosition(Term.of(3), LogIndex.of(index)), CONFIGURATION)) {
      writing.write(content, 0, content.length);
      return writing.commit();
    }
  }

  /** Appends the content in chunks, until the snapshot has {@code endOffset} bytes. */
  static void receive(SnapshotStorage.IncomingSnapshot receiving, byte[] content, long endOffset) {
    while (receiving.nextOffset() < endOffset) {
      var next = (int) receiving.nextOffset();
      var size = (int) Math.min(CHUNK_BYTES, endOffset - next);
      receiving.append(next, new Bytes(content, next, size));
    }
  }

  static byte[] read(SnapshotStorage storage, SnapshotId id) {
    var content = new ByteArrayOutputStream();
    try (var reading = storage.read(id)) {
      for (var chunk = reading.read(0, CHUNK_BYTES); chunk.size() > 0; ) {
        content.write(chunk.array(), chunk.offset(), chunk.size());
        chunk = reading.read(content.size(), CHUNK_BYTES);
      }
    }
    return content.toByteArray();
  }

  /** The committed snapshots, newest first. Fails if one is damaged. */
  static List<SnapshotMeta> committed(Path directory) throws IOException {
    return SnapshotDirectory.list(directory).stream()
        .filter(item -> item.isCommitted())
        .map(item -> SnapshotDirectory.check(directory, item.id().orElseThrow()))
        .sorted(Comparator.comparing(SnapshotMeta::id).reversed())
        .toList();
  }

  /** The sorted names of the files in the directory, except for the lock file. */
  static List<String> names(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> !name.equals(DirectoryLock.FILE))
          .sorted()
          .toList();
    }
  }
}
