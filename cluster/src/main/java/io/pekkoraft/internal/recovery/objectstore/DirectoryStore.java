package io.pekkoraft.internal.recovery.objectstore;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An {@link ObjectStore} that keeps each object in a file below the directory {@code root}. An
 * object is written under a temporary name and receives its final name only when it is complete and
 * durable, so a reader never sees a partial object under that name. Several processes may share the
 * directory.
 */
public final class DirectoryStore implements ObjectStore {
  /**
   * The number of bytes after which an upload syncs its file. The amount is small, so that these
   * syncs hardly delay a write-ahead log on the same disk.
   */
  private static final int SYNC_BYTES = 2 << 20;

  /**
   * The number of files that a listing reads in one call, so that a large folder has enough time.
   */
  private static final int PAGE_FILES = 1000;

  /** The file systems that only one machine mounts. Any other type may be a network client. */
  private static final Pattern LOCAL_TYPES =
      Pattern.compile("(?i)ext[234]|xfs|btrfs|zfs|f2fs|tmpfs|overlay|apfs|hfs|ntfs|refs");

  private final Path root;
  private final CallTimeout timeout;

  /** Creates a store on a local disk, whose calls have no timeout. */
  public DirectoryStore(Path root) {
    this(root, CallTimeout.NONE);
  }

  DirectoryStore(Path root, CallTimeout timeout) {
    this.root = root;
    this.timeout = timeout;
  }

  public Path root() {
    return root;
  }

  private <T> T call(String name, CallTimeout.Call<T> call) {
    try {
      return timeout.call(call);
    } catch (IOException e) {
      throw failure(name, e);
    }
  }

  private void run(String name, CallTimeout.Action action) {
    try {
      timeout.run(action);
    } catch (IOException e) {
      throw failure(name, e);
    }
  }

  private <T> Optional<T> ifExists(String name, CallTimeout.Call<T> call) {
    try {
      return Optional.of(timeout.call(call));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw failure(name, e);
    }
  }

  @Override
  public void prepare() {
    run("", () -> DataDirectory.create(root));
  }

  @Override
  public Upload upload(String name) {
    return begin(name, (from, to) -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
  }

  @Override
  public void putIfAbsent(String name, byte[] content) {
    try (var upload = begin(name, DirectoryStore::publishIfAbsent)) {
      upload.append(Bytes.wrap(content));
      upload.complete();
    }
  }

  /**
   * Creates a hard link, which even on NFS fails if the name exists. A file system without hard
   * links gets an unconditional write, which {@link #honorsConditionalWrites} detects.
   */
  private static void publishIfAbsent(Path from, Path to) throws IOException {
    try {
      Files.createLink(to, from);
    } catch (FileAlreadyExistsException expected) {
      // The caller reads the existing object.
    } catch (IOException | UnsupportedOperationException e) {
      if (canLink(from)) {
        throw e;
      }
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private static boolean canLink(Path file) throws IOException {
    Path link;
    try {
      link = Files.createLink(file.resolveSibling(UUID.randomUUID() + ".new"), file);
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
    Files.delete(link);
    return true;
  }

  @Override
  public boolean cachesAbsentNames() {
    return !isLocal(call("", () -> Files.getFileStore(root).type()));
  }

  static boolean isLocal(String fileSystemType) {
    return LOCAL_TYPES.matcher(fileSystemType).matches();
  }

  @Override
  public OptionalLong size(String name) {
    return ifExists(name, () -> Files.size(root.resolve(name)))
        .map(OptionalLong::of)
        .orElse(OptionalLong.empty());
  }

  private interface Publication {
    void publish(Path unfinished, Path file) throws IOException;
  }

  private Upload begin(String name, Publication publication) {
    return call(
        name,
        () -> {
          if (!Files.isDirectory(root)) {
            throw new NoSuchFileException(root.toString());
          }
          return new UnfinishedFile(name, publication);
        });
  }

  /** An upload to a file that has a temporary name until it is complete. */
  private final class UnfinishedFile implements Upload {
    private final String name;
    private final Publication publication;
    private final Path path;
    private final FileChannel channel;
    private long unsyncedBytes;

    UnfinishedFile(String name, Publication publication) throws IOException {
      this.name = name;
      this.publication = publication;
      this.path = root.resolve(name + "." + UUID.randomUUID() + ".new");
      DataDirectory.create(path.getParent());
      this.channel =
          DataDirectory.openPrivate(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    @Override
    public void append(Bytes piece) {
      run(
          name,
          () -> {
            for (var buffer = piece.buffer(); buffer.hasRemaining(); ) {
              unsyncedBytes += channel.write(buffer);
            }
            if (unsyncedBytes >= SYNC_BYTES) {
              channel.force(false);
              unsyncedBytes = 0;
            }
          });
    }

    @Override
    public void complete() {
      run(
          name,
          () -> {
            channel.force(true);
            channel.close();
            publication.publish(path, root.resolve(name));
            Files.deleteIfExists(path);
            DataDirectory.sync(path.getParent());
          });
    }

    @Override
    public void close() {
      try {
        timeout.run(() -> {
          try (channel) {
            Files.deleteIfExists(path);
          }
        });
      } catch (IOException ignored) {
        // Ignore the failure, because no reader uses the temporary file.
      }
    }
  }

  @Override
  public Optional<InputStream> open(String name) {
    return ifExists(name, () -> Files.newInputStream(root.resolve(name))).map(timeout::limit);
  }

  @Override
  public SortedMap<String, Long> list(String folder) {
    var sizes = new TreeMap<String, Long>();
    var subfolders = new ArrayList<String>();
    ifExists(folder, () -> Files.newDirectoryStream(root.resolve(folder)))
        .ifPresent(stream -> {
          try {
            var entries = stream.iterator();
            for (var hasMore = true; hasMore; ) {
              hasMore = call(folder, () -> readPage(folder, entries, sizes, subfolders));
            }
          } finally {
            run(folder, stream::close);
          }
        });
    subfolders.forEach(subfolder -> sizes.putAll(list(subfolder)));
    return sizes;
  }

  /** Adds the next entries to {@code sizes} and {@code subfolders}, and says if any are left. */
  private static boolean readPage(
      String folder, Iterator<Path> entries, SortedMap<String, Long> sizes, List<String> subfolders)
      throws IOException {
    try {
      for (var count = 0; count < PAGE_FILES && entries.hasNext(); count++) {
        var entry = entries.next();
        if (!Files.isDirectory(entry)) {
          sizes.put(folder + entry.getFileName(), entry.toFile().length());
        } else if (!entry.endsWith("lost+found")) {
          subfolders.add(folder + entry.getFileName() + "/");
        }
      }
      return entries.hasNext();
    } catch (DirectoryIteratorException e) {
      throw new IOException(e);
    }
  }

  /**
   * Returns true if the name of a file or folder directly in {@code root} matches the predicate.
   * Subdirectories are not searched. Returns false if the directory cannot be read.
   */
  public boolean hasEntry(Predicate<String> name) {
    return call("", () -> Stream.ofNullable(root.toFile().list()))
        .flatMap(Stream::of)
        .anyMatch(name);
  }

  /**
   * Returns the owner of the file or folder {@code name}, if that owner differs from the owner of
   * the files that this process creates in the directory. Returns empty if the owners are the same,
   * if the entry is missing, or if this process cannot write to the directory.
   *
   * <p>The method creates a temporary file for the comparison instead of using the name of the
   * current user, because a network file system may map users to other users.
   */
  public Optional<String> ownerUnlessThisUser(String name) {
    return call(name, () -> otherOwnerOf(name));
  }

  private Optional<String> otherOwnerOf(String name) {
    try {
      var owner = Files.getOwner(root.resolve(name));
      var probe = Files.createTempFile(root, "owner.", ".new");
      try {
        return owner.equals(Files.getOwner(probe))
            ? Optional.empty()
            : Optional.of(owner.getName());
      } finally {
        Files.deleteIfExists(probe);
      }
    } catch (IOException | UnsupportedOperationException unknown) {
      return Optional.empty();
    }
  }

  /**
   * Returns true if {@code directory} and this store's directory are the same, or if either
   * contains the other. Symbolic links are not resolved.
   */
  public boolean overlaps(String directory) {
    var own = root.toAbsolutePath().normalize();
    var other = Path.of(directory).toAbsolutePath().normalize();
    return own.startsWith(other) || other.startsWith(own);
  }

  @Override
  public void delete(String name) {
    try {
      for (var path = Path.of(name); path != null; path = path.getParent()) {
        var file = root.resolve(path);
        timeout.run(() -> Files.deleteIfExists(file));
      }
    } catch (DirectoryNotEmptyException e) {
      // Stop at the first folder that still has entries, because only empty folders are removed.
    } catch (IOException e) {
      throw failure(name, e);
    }
  }

  @Override
  public String absoluteLocation() {
    return root.toAbsolutePath().normalize().toString();
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
