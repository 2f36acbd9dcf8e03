package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * The target of a backup or a restore. It must be new or empty, so that no data is overwritten, and
 * {@link #undo} returns it to that state after a failure.
 */
public final class NewDirectory {
  /** The only entry in the root of a new Linux file system. */
  private static final String LOST_AND_FOUND = "lost+found";

  private final Path path;

  /** The directory and its parents, as far as they do not exist; the innermost first. */
  private final List<Path> missing;

  /**
   * Changes nothing yet.
   *
   * @throws BackupException if the path is a file, or a directory with content
   */
  NewDirectory(Path directory) {
    this(directory.toAbsolutePath().normalize(), missingOf(directory));
    try {
      if (missing.isEmpty() && (!Files.isDirectory(path) || !entriesOf(path).isEmpty())) {
        throw new BackupException(
            BackupException.Reason.REFUSED,
            "[" + path + "] has data. Nothing was changed. Choose a new or empty directory.");
      }
    } catch (IOException e) {
      throw new BackupException(
          BackupException.Reason.FAILED, "[" + path + "] can't be read: " + e + ".", e);
    }
  }

  private NewDirectory(Path path, List<Path> missing) {
    this.path = path;
    this.missing = missing;
  }

  /** For a directory whose content the caller has checked. Changes nothing yet. */
  public static NewDirectory unchecked(Path directory) {
    return new NewDirectory(directory.toAbsolutePath().normalize(), missingOf(directory));
  }

  private static List<Path> missingOf(Path directory) {
    var path = directory.toAbsolutePath().normalize();
    return Stream.iterate(path, each -> each != null && Files.notExists(each), Path::getParent)
        .toList();
  }

  Path path() {
    return path;
  }

  public static List<Path> entriesOf(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.filter(entry -> !entry.endsWith(LOST_AND_FOUND)).toList();
    }
  }

  /**
   * Deletes what the caller has written, and the directories that were created for it.
   *
   * @param failure gets an error of the deletion as a suppressed exception
   */
  public void undo(Collection<Path> written, Throwable failure) {
    try {
      for (var entry : written) {
        DataDirectory.deleteTree(entry);
      }
      for (var directory : missing) {
        Files.deleteIfExists(directory);
      }
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }
}
