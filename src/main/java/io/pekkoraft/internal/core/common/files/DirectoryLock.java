package io.pekkoraft.internal.core.common.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * An exclusive lock on a directory, which prevents two processes, or two components of one process,
 * from using the same files. The lock is an operating system lock on a file in the directory, so it
 * is released when the process exits, even after a crash.
 *
 * <p>A POSIX lock belongs to the whole process: closing any descriptor of the file releases the
 * lock, even a descriptor through which the lock was not acquired. Other code in the process must
 * therefore not open the lock file.
 */
public final class DirectoryLock implements AutoCloseable {
  /** The name of the lock file in the directory. */
  public static final String FILE = "in-use.lock";

  /**
   * The {@linkplain #key keys} of the files that this class has locked. An attempt to lock such a
   * file again is rejected without opening the file, because closing the file afterward would
   * release the lock.
   */
  private static final Set<Object> HELD = new HashSet<>();

  /**
   * The channels that this class opened for files that turned out to be locked by other code in
   * this process, such as this class in another class loader. The channels are kept open, because
   * closing them could release the other code's lock.
   */
  private static final Map<Object, FileChannel> KEPT_OPEN = new HashMap<>();

  private static final Path PROC_LOCKS = Path.of("/proc/locks");
  private static final Pattern PROC_LOCKS_LINE =
      Pattern.compile("\\d+: POSIX +\\S+ +WRITE +(\\d+) +([0-9a-f]+:[0-9a-f]+:\\d+) .*");
  private static final int MAX_COMMAND_CHARS = 120;

  private final Path file;
  private final Object key;
  private final FileChannel channel;

  private DirectoryLock(Path file, Object key, FileChannel channel) {
    this.file = file;
    this.key = key;
    this.channel = channel;
  }

  /**
   * Tries to lock an existing directory, and creates the lock file if it is missing.
   *
   * @return the lock, or empty if this process or another process has already locked the directory
   */
  public static Optional<DirectoryLock> take(Path directory) throws IOException {
    return take(directory.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  /**
   * Tries to lock a directory that already has a lock file. Unlike {@link #take(Path)}, this method
   * does not create the file.
   *
   * @return the lock, or empty if this process or another process has already locked the directory
   */
  public static Optional<DirectoryLock> takeExisting(Path directory) throws IOException {
    return take(directory.resolve(FILE), StandardOpenOption.WRITE);
  }

  private static Optional<DirectoryLock> take(Path file, OpenOption... options) throws IOException {
    synchronized (HELD) {
      if (Files.exists(file) && HELD.contains(key(file))) {
        return Optional.empty();
      }
      var keptOpen = Files.exists(file) ? KEPT_OPEN.remove(key(file)) : null;
      var channel = keptOpen == null ? FileChannel.open(file, Set.of(options)) : keptOpen;
      try {
        if (channel.tryLock() != null) {
          var lock = new DirectoryLock(file, key(file), channel);
          HELD.add(lock.key);
          return Optional.of(lock);
        }
      } catch (OverlappingFileLockException e) {
        KEPT_OPEN.put(key(file), channel);
        return Optional.empty();
      } catch (IOException | RuntimeException e) {
        channel.close();
        throw e;
      }
      channel.close();
      return Optional.empty();
    }
  }

  /**
   * The identity of a file: its device and inode if the file system has them, otherwise its real
   * path. The inode is preferred, because links and mounts can give a file several paths.
   */
  private static Object key(Path file) throws IOException {
    var inode = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    return inode == null ? file.toRealPath() : inode;
  }

  @Override
  public void close() {
    synchronized (HELD) {
      if (!channel.isOpen()) {
        return;
      }
      try {
        channel.close();
      } catch (IOException e) {
        throw new IllegalStateException(
            "the lock file [" + file + "] could not be closed: " + e, e);
      } finally {
        HELD.remove(key);
      }
    }
  }

  /**
   * Returns the id of the process that holds the lock on a directory, with the start of its command
   * line if that is available. Returns empty if the directory is not locked, or if {@code
   * /proc/locks} is missing or does not show the lock.
   */
  public static Optional<String> holder(Path directory) {
    var file = directory.resolve(FILE);
    try {
      var id = idInProcLocks(Files.readAttributes(file, "unix:dev,ino"));
      for (var line : Files.readAllLines(PROC_LOCKS)) {
        var matcher = PROC_LOCKS_LINE.matcher(line);
        if (matcher.matches() && matcher.group(2).equals(id)) {
          return Optional.of(describeProcess(matcher.group(1)));
        }
      }
      return Optional.empty();
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
      return Optional.empty();
    }
  }

  /**
   * A file's id as {@code /proc/locks} shows it: the major and minor device number in hexadecimal,
   * and the inode.
   */
  private static String idInProcLocks(Map<String, Object> attributes) {
    var device = (long) attributes.get("dev");
    return String.format(
        Locale.ROOT,
        "%02x:%02x:%d",
        device >> 8 & 0xfff,
        device & 0xff | device >> 12 & 0xfff00,
        attributes.get("ino"));
  }

  private static String describeProcess(String id) {
    var command =
        ProcessHandle.of(Long.parseLong(id)).flatMap(process -> process.info().commandLine());
    return "process "
        + id
        + command
            .map(line -> " (" + line.substring(0, Math.min(MAX_COMMAND_CHARS, line.length())) + ")")
            .orElse("");
  }
}
