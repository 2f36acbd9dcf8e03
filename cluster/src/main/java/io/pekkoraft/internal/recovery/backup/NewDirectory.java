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
 * The directory into which a backup or a restore writes. The directory must be new or empty, so
 * that no data is overwritten, unless an interrupted restore is resumed in it. This class remembers
 * which directories did not exist beforehand, so that {@link #undo} can restore the original state
 * after a failure.
 */
public final class NewDirectory {
  /**
   * The only entry in the root directory of a new ext4 file system. A directory that contains only
   * this entry counts as empty.
   */
  private static final String LOST_AND_FOUND = "lost+found";

  private final Path path;

  /**
   * The target directory and its ancestors that did not exist when this object was created,
   * innermost first.
   */
  private final List<Path> missing;

  /**
   * Checks that the directory is empty or does not exist. Does not create or change anything.
   *
   * @throws BackupException if the path is a file or a non-empty directory, or cannot be read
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

  /**
   * Returns an instance for a directory whose content the caller has already checked. Does not
   * create or change anything.
   */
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
   * Deletes the files and directories that the caller has written, and then the directories that
   * did not exist originally.
   *
   * @param failure the failure that caused the cleanup. If a deletion fails, that error is added to
   *     {@code failure} as a suppressed exception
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
