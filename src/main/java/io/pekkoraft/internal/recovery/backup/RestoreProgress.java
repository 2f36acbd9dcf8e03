package io.pekkoraft.internal.recovery.backup;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Lets an interrupted restore from the archive resume, instead of downloading all again. Every 10 s
 * it flushes the new stores, and notes in each directory how far they are. It also locks the
 * directories.
 *
 * <p>After a crash, the writes since the last note may or may not be stored. They are puts and
 * deletes, so repeating them in their order does no harm.
 */
final class RestoreProgress implements AutoCloseable {
  static final String DIRECTORY = "progress";

  /** Each note costs a flush of all stores. */
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final List<Path> staged;
  private final List<DirectoryLock> locks = new ArrayList<>();
  private final boolean isResumed;
  private Note note;
  private long savedNanos = System.nanoTime();

  /**
   * The content of the progress file.
   *
   * @param restore identifies the data and the target, so that only the same command resumes
   * @param run is random, and equal in all directories of one restore
   * @param offset where the restore ends
   * @param groups the number of groups of the base backup that are completely loaded
   * @param resumeToken see {@link Increments#resumeToken}
   */
  record Note(
      String restore,
      String run,
      long offset,
      int groups,
      @JsonProperty("checkpoint") String resumeToken) {}

  /**
   * Changes nothing yet.
   *
   * @throws BackupException if a directory has another unfinished restore
   */
  RestoreProgress(
      List<Path> staged, Increments increments, NewCluster.Shape shape, List<String> zones) {
    this.staged = staged;
    // Another release may stage the groups differently, so its restore can't be resumed.
    var format = FormatVersions.SUPPORTED.newest();
    var restore = List.of(format, increments.id(), shape, zones, staged).toString();
    var found = staged.stream().flatMap(directory -> read(directory).stream()).toList();
    this.isResumed = !found.isEmpty();
    this.note =
        isResumed
            ? found.get(0)
            : new Note(
                restore,
                UUID.randomUUID().toString(),
                increments.offset(),
                0,
                increments.resumeToken());
    RestorePlan.require(
        !isResumed
            || found.size() == staged.size()
                && found.stream()
                    .allMatch(it -> it.restore().equals(restore) && it.run().equals(note.run())),
        "A directory has another unfinished restore. Repeat its command with --offset "
            + note.offset()
            + " and the same release, or empty all directories.");
  }

  private static NodeFile<Note> fileIn(Path directory) {
    return NodeFile.in(directory.resolve(DIRECTORY).toString(), "note", Note.class);
  }

  private static Optional<Note> read(Path directory) {
    try {
      return fileIn(directory).read();
    } catch (IOException e) {
      return Optional.empty(); // The directory is then refused, because it has data.
    }
  }

  boolean isResumed() {
    return isResumed;
  }

  Note note() {
    return note;
  }

  /** Locks the directories, and deletes the peers that an earlier run has added. */
  void begin() throws IOException {
    for (var directory : staged) {
      DataDirectory.create(directory.resolve(DIRECTORY));
      locks.add(
          DirectoryLock.take(directory.resolve(DIRECTORY))
              .orElseThrow(
                  () -> new IOException("another restore is writing to [" + directory + "]")));
    }
    for (var directory : staged) {
      var kept =
          Set.of(
              directory.resolve(DIRECTORY),
              directory.resolve(StorageEngine.DIRECTORY),
              directory.resolve(FormatMarker.FILE));
      for (var entry : NewDirectory.entriesOf(directory)) {
        if (!kept.contains(entry)) {
          DataDirectory.deleteTree(entry);
        }
      }
    }
    save(() -> {});
  }

  /**
   * @param flush makes the writes so far durable
   */
  void advance(int groups, String resumeToken, Runnable flush) {
    note = new Note(note.restore(), note.run(), note.offset(), groups, resumeToken);
    if (System.nanoTime() - savedNanos > INTERVAL.toNanos()) {
      save(flush);
    }
  }

  void save(Runnable flush) {
    flush.run();
    try {
      for (var directory : staged) {
        fileIn(directory).write(note);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    savedNanos = System.nanoTime();
  }

  void delete() throws IOException {
    close();
    for (var directory : staged) {
      DataDirectory.deleteTree(directory.resolve(DIRECTORY));
    }
  }

  @Override
  public void close() {
    locks.forEach(DirectoryLock::close);
  }
}
