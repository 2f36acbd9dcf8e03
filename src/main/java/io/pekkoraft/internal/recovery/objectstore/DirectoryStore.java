package io.pekkoraft.internal.recovery.objectstore;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An {@link ObjectStore} that keeps each object in a file below the directory {@code root}. An
 * object is written under a temporary name and receives its final name only when it is complete and
 * durable, so a reader never sees a partial object under that name. Several processes may share the
 * directory.
 */
public record DirectoryStore(Path root) implements ObjectStore {
  /**
   * The number of bytes after which an upload syncs its file. The amount is small, so that these
   * syncs hardly delay a write-ahead log on the same disk.
   */
  private static final int SYNC_BYTES = 2 << 20;

  @Override
  public void prepare() {
    try {
      DataDirectory.create(root);
    } catch (IOException e) {
      throw failure("", e);
    }
  }

  @Override
  public Upload upload(String name) {
    return begin(name, (from, to) -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
  }

  @Override
  public boolean create(String name, byte[] content) {
    try (var upload = begin(name, DirectoryStore::publishIfAbsent)) {
      upload.append(Bytes.wrap(content));
      upload.complete();
    }
    return get(name).filter(stored -> Arrays.equals(stored, content)).isPresent();
  }

  private static void publishIfAbsent(Path from, Path to) throws IOException {
    try {
      Files.createLink(to, from);
    } catch (IOException | UnsupportedOperationException existsOrHasNoLinks) {
      if (Files.notExists(to)) {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
      }
    }
  }

  @Override
  public OptionalLong size(String name) {
    try {
      return OptionalLong.of(Files.size(root.resolve(name)));
    } catch (NoSuchFileException e) {
      return OptionalLong.empty();
    } catch (IOException e) {
      throw failure(name, e);
    }
  }

  private interface Publication {
    void publish(Path unfinished, Path file) throws IOException;
  }

  private Upload begin(String name, Publication publication) {
    try {
      if (!Files.isDirectory(root)) {
        throw new NoSuchFileException(root.toString());
      }
      return new UnfinishedFile(name, publication);
    } catch (IOException e) {
      throw failure(name, e);
    }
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
      try {
        for (var buffer = piece.buffer(); buffer.hasRemaining(); ) {
          unsyncedBytes += channel.write(buffer);
        }
        if (unsyncedBytes >= SYNC_BYTES) {
          channel.force(false);
          unsyncedBytes = 0;
        }
      } catch (IOException e) {
        throw failure(name, e);
      }
    }

    @Override
    public void complete() {
      try {
        channel.force(true);
        channel.close();
        publication.publish(path, root.resolve(name));
        Files.deleteIfExists(path);
        DataDirectory.sync(path.getParent());
      } catch (IOException e) {
        throw failure(name, e);
      }
    }

    @Override
    public void close() {
      try (channel) {
        Files.deleteIfExists(path);
      } catch (IOException ignored) {
        // Ignore the failure, because no reader uses the temporary file.
      }
    }
  }

  @Override
  public Optional<InputStream> open(String name) {
    try {
      return Optional.of(Files.newInputStream(root.resolve(name)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw failure(name, e);
    }
  }

  @Override
  public SortedMap<String, Long> list(String folder) {
    var sizes = new TreeMap<String, Long>();
    try (var entries = Files.newDirectoryStream(root.resolve(folder))) {
      for (var entry : entries) {
        if (!Files.isDirectory(entry)) {
          sizes.put(folder + entry.getFileName(), entry.toFile().length());
        } else if (!entry.endsWith("lost+found")) {
          sizes.putAll(list(folder + entry.getFileName() + "/"));
        }
      }
      return sizes;
    } catch (NoSuchFileException e) {
      return sizes;
    } catch (IOException e) {
      throw failure(folder, e);
    }
  }

  /**
   * Returns true if the name of a file or folder directly in {@code root} matches the predicate.
   * Subdirectories are not searched. Returns false if the directory cannot be read.
   */
  public boolean hasEntry(Predicate<String> name) {
    return Stream.ofNullable(root.toFile().list()).flatMap(Stream::of).anyMatch(name);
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
        Files.deleteIfExists(root.resolve(path));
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
