package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.recovery.backup.BackupFrame.Kind;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Replaces {@link BackupStream} on a simulated node. {@code BackupStream} blocks its reader in real
 * time, which would stall the simulation. This class collects the same frames from the production
 * {@link BackupSource} without blocking, and fails in the cases in which the real stream would
 * start over.
 */
public final class SimulatedBackupStream {
  private final BackupSource source;
  private final ByteArrayOutputStream frames = new ByteArrayOutputStream();

  private SimulatedBackupStream(BackupSource source) {
    this.source = source;
  }

  /** Takes a backup on a node, and completes with the bytes that a {@link BackupWriter} reads. */
  public static CompletableFuture<byte[]> read(ActorSystem<?> system) {
    var node = BackupNode.get(system);

    // Simulated nodes run no plain groups, so the operator tolerates every node that is down.
    var nodes = node.scope().map(it -> it.placement().roster().keySet()).orElse(Set.of());
    var search = new PlainGroupSearch(system, node, new BackupExclusions(nodes, Set.of()));
    return BackupSource.open(system, node, node.scope(), search, () -> false)
        .thenCompose(source -> new SimulatedBackupStream(source).readAll());
  }

  private CompletableFuture<byte[]> readAll() {
    var files = source.files();
    return source
        .next(files.get(0))
        .thenAccept(manifest -> add(new BackupFrame(Kind.MANIFEST, manifest)))
        .thenCompose(done -> readFiles(files.subList(1, files.size())))
        .whenComplete((bytes, failure) -> source.close());
  }

  private CompletableFuture<byte[]> readFiles(List<String> files) {
    if (files.isEmpty()) {
      return CompletableFuture.completedFuture(frames.toByteArray());
    }
    return source
        .next(files.get(0))
        .thenCompose(chunk -> {
          var hasEnded = chunk.size() == 0;
          add(hasEnded ? BackupFrame.of(Kind.END_OF_FILE) : new BackupFrame(Kind.DATA, chunk));
          return readFiles(hasEnded ? files.subList(1, files.size()) : files);
        });
  }

  private void add(BackupFrame frame) {
    frames.writeBytes(frame.encode().array());
  }
}
