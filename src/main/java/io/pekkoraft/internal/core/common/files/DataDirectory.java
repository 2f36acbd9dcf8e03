package io.pekkoraft.internal.core.common.files;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locates, creates and syncs the directories in which the library stores its data. By default, a
 * node stores its data under its <em>data directory</em>, which the setting {@code
 * pekko-raft.data-dir} names.
 *
 * <p>This class also checks for the markers that an unfinished restore from a backup, or an
 * unfinished migration from another journal, leaves in a data directory. The checks prevent a node
 * of the application from starting on such incomplete data.
 */
public final class DataDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  /** The subdirectory in which a restore prepares the content of a data directory. */
  public static final String UNFINISHED_RESTORE = "unfinished-restore";

  /**
   * The name of the setting that makes a node use a temporary directory instead of {@code
   * data-dir}.
   */
  public static final String TEMPORARY = "pekko-raft.temporary-data-dir";

  /**
   * The subdirectory in which a migration keeps its working files. They can contain persistence ids
   * and, while the migration is running, payloads.
   */
  public static final String MIGRATION_PROGRESS = "migration-progress";

  /** The id of the journal plugin of Pekko's persistence test kit. */
  public static final String TEST_KIT_JOURNAL = "pekko.persistence.testkit.journal";

  private static final String JOURNAL_SETTING = "wal.journal-plugin-id";
  private static final String UNFINISHED_MIGRATION = "unfinished-migration";
  private static final boolean WINDOWS = File.separatorChar == '\\';

  private DataDirectory() {}

  /**
   * Returns the path of the data directory that the actor system uses, which may be a temporary
   * directory.
   */
  public static String of(ActorSystem<?> system) {
    return settingsOf(system).getString("data-dir");
  }

  /**
   * Returns the path of the actor system's temporary data directory, which is created on first use
   * and deleted when the actor system terminates.
   */
  public static String temporaryOf(ActorSystem<?> system) {
    return TemporaryDataDir.ID.get(system).settings().getString("data-dir");
  }

  /**
   * Returns the {@code pekko-raft} configuration section, adjusted to the directories and the
   * journal that the actor system actually uses.
   *
   * <p>The data directory is replaced by a temporary directory in two cases. The first is that the
   * setting {@link #TEMPORARY} is on. The second is that Pekko's default journal is the in-memory
   * journal of the persistence test kit, and {@code wal.journal-plugin-id}, which selects the
   * journal for the Raft logs, is {@code auto}. The Raft peers then store their logs in the test
   * kit's journal. The logs are lost when the actor system terminates, so the peers' snapshot
   * files, which are in the data directory, must be deleted at the same time.
   */
  public static Config settingsOf(ActorSystem<?> system) {
    var config = system.settings().config();
    if (config.getString("pekko.persistence.journal.plugin").equals(TEST_KIT_JOURNAL)
        && config.getString("pekko-raft." + JOURNAL_SETTING).equals("auto")) {
      return TemporaryDataDir.ID
          .get(system)
          .settings()
          .withValue(JOURNAL_SETTING, ConfigValueFactory.fromAnyRef(TEST_KIT_JOURNAL));
    }
    return config.getBoolean(TEMPORARY)
        ? TemporaryDataDir.ID.get(system).settings()
        : config.getConfig("pekko-raft");
  }

  /**
   * Creates a directory and its missing parents, and {@linkplain #sync syncs} their directory
   * entries.
   *
   * <p>On a file system with POSIX permissions, new directories are created with mode 0700. An
   * existing directory keeps its mode, because it may be shared, like /tmp, or belong to another
   * user, like a mounted volume. Since the directory may therefore be readable by other users,
   * create the files in it with {@link #openPrivate}.
   *
   * @throws IOException if a directory cannot be created or synced, for example because a file with
   *     the same name exists
   */
  public static void create(Path directory) throws IOException {
    var absolute = directory.toAbsolutePath();
    var parent = absolute.getParent();
    if (Files.isDirectory(absolute) || parent == null) {
      return;
    }
    create(parent);
    try {
      Files.createDirectory(absolute, withMode(absolute, "rwx------"));
    } catch (FileAlreadyExistsException e) {
      if (!Files.isDirectory(absolute)) {
        throw e;
      }
      // Another thread or process has created the directory since the check above.
    }
    sync(parent);
  }

  /**
   * Checks that the directory does not contain {@link #UNFINISHED_RESTORE}, which shows that a
   * restore from a backup is running or was interrupted. If the check fails, this method throws the
   * exception that {@code error} creates from the error message.
   */
  public static void requireNoRestore(String directory, Function<String, RuntimeException> error) {
    if (Files.exists(Path.of(directory, UNFINISHED_RESTORE))) {
      throw error.apply(
          "A restore into ["
              + directory
              + "] is running or was interrupted. Wait for the restore to finish, or repeat the"
              + " restore command. The restore of a standby finishes after `pekko-raft backup"
              + " promote ARCHIVE`. If the restore command rejects this directory, first empty all"
              + " target directories of that restore.");
    }
  }

  /**
   * Durably creates or removes the marker that shows that a migration from another journal into the
   * directory has not finished. {@link #requireNoMigration} checks this marker.
   */
  public static void markMigration(Path directory, boolean isUnfinished) {
    var mark = directory.resolve(UNFINISHED_MIGRATION);
    try {
      if (isUnfinished) {
        create(mark);
      } else if (Files.deleteIfExists(mark)) {
        sync(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Checks that the directory is not marked as containing an incomplete copy of another journal.
   *
   * @throws IllegalStateException if the directory has the marker of an unfinished migration
   */
  public static void requireNoMigration(String directory) {
    if (Files.exists(Path.of(directory, UNFINISHED_MIGRATION))) {
      throw new IllegalStateException(
          "["
              + directory
              + "] holds an unfinished copy of another journal. Stop the old application, and run"
              + " `migrate` without --live until it finishes. If `migrate` has already reported"
              + " that both sides are equal, remove `"
              + UNFINISHED_MIGRATION
              + "` from this directory.");
    }
  }

  /**
   * Deletes the working files that a migration has left in the directory. They can contain
   * persistence ids, which may be personal data. The node's regular removal of deleted data from
   * its files (erasure) does not cover these files.
   */
  public static void deleteMigrationProgress(String directory) {
    try {
      deleteTree(Path.of(directory, MIGRATION_PROGRESS));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Deletes a file, or a directory with all its content, if it exists. Symbolic links are not
   * followed.
   */
  public static void deleteTree(Path root) throws IOException {
    if (Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
      try (var entries = Files.list(root)) {
        for (var entry : entries.toList()) {
          deleteTree(entry);
        }
      }
    }
    Files.deleteIfExists(root);
  }

  /**
   * Opens a file. If the call creates the file on a POSIX file system, only the owner can read and
   * write it, regardless of the umask.
   */
  public static FileChannel openPrivate(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, Set.of(options), withMode(file, "rw-------"));
  }

  /**
   * On a POSIX file system, removes all group and other permissions from a file or directory that
   * contains only this library's data. The path may be accessible to other users because it was
   * copied, or was created by an older version of the library. Logs a warning if the permissions
   * cannot be changed.
   */
  public static void makePrivate(Path path) {
    try {
      if (isPosix(path)) {
        var permissions = new HashSet<>(Files.getPosixFilePermissions(path));
        if (permissions.retainAll(PosixFilePermissions.fromString("rwx------"))) {
          Files.setPosixFilePermissions(path, permissions);
        }
      }
    } catch (IOException e) {
      LOG.warn(
          "Other users may be able to read [{}], whose mode can't be changed: {}", path, "" + e);
    }
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  private static FileAttribute<?>[] withMode(Path path, String mode) {
    return isPosix(path)
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        }
        : new FileAttribute<?>[0];
  }

  /** Syncs a directory, so that its entries survive a power failure. Does nothing on Windows. */
  public static void sync(Path directory) throws IOException {
    if (WINDOWS) {
      return; // Java cannot open directories on Windows.
    }
    try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
