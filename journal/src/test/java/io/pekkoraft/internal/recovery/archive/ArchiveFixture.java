package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestorableRange;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The base class for tests of the archive (the continuous backup). It provides a {@link
 * ModelCluster} that archives to an in-memory object store, and an entity to which each {@link
 * #write} adds one event. The number of restored events therefore shows how many writes a restore
 * contains.
 */
abstract class ArchiveFixture {
  static final String ID = "A|1";

  final MemoryStore store = new MemoryStore();
  final ModelCluster cluster;
  int events;

  ArchiveFixture(int nodes) {
    this.cluster = new ModelCluster(100, store, nodes);
  }

  void write() {
    events++;
    cluster.run(ModelCluster.append(ID, events, events));
  }

  /** Returns an instant after the write. */
  Instant writeAndArchive() {
    cluster.pass(Duration.ofMillis(1));
    write();
    return cluster.catchUp();
  }

  int eventsAt(Instant time) {
    return eventsAt(RestorePoint.at(time));
  }

  int eventsAt(RestorePoint point) {
    try {
      return ModelCluster.orderOf(cluster.restore(point)).size();
    } catch (BackupException e) { // So that a mutant counts as caught.
      throw new AssertionError(e.getMessage(), e);
    }
  }

  List<RestorableRange> verify() {
    return cluster.archive.planner().verify(progress -> {});
  }

  ArchiveStatus status() {
    return cluster.archiver().status();
  }

  ArchiveCatalog catalog() {
    return cluster.archiver().archiver.status().confirmed().orElseThrow();
  }

  /** Runs a task once, at the first access to the store that a method or an inner class makes. */
  void during(String method, Runnable task) {
    store.hook =
        () -> {
          if (isIn(method)) {
            store.hook = () -> {};
            task.run();
          }
        };
  }

  static boolean isIn(String method) {
    return StackWalker.getInstance()
        .walk(it ->
            it.anyMatch(frame ->
                frame.getMethodName().equals(method)
                    || frame.getClassName().endsWith("$" + method)));
  }

  /** The segment that has the last write so far. */
  String lastSegmentWithWrite() {
    return store.named("segment-").stream()
        .filter(name -> !cluster.archive.segment(name).segment().writeMarkers().isEmpty())
        .reduce((older, newer) -> newer)
        .orElseThrow();
  }
}
