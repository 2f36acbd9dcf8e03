package io.pekkoraft.internal.core.raft.snapshotfile;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * The file operations of a snapshot storage. Tests replace them to simulate a crash between any two
 * operations.
 */
interface FileAccess {
  /** Opens a file for writing and reading, and deletes its previous content. */
  Handle create(Path file) throws IOException;

  /** Opens a file for writing and reading, and keeps its content. */
  Handle reopen(Path file) throws IOException;

  /** Opens a file for reading only. */
  Handle read(Path file) throws IOException;

  /** Renames a file atomically, and replaces an existing file of that name. */
  void rename(Path from, Path to) throws IOException;

  void delete(Path file) throws IOException;

  /** Makes new and changed file names durable. */
  void syncDirectory(Path directory) throws IOException;

  /** An open file. */
  interface Handle extends AutoCloseable {
    /** Writes all remaining bytes. */
    void write(ByteBuffer bytes, long fileOffset) throws IOException;

    /** Reads until {@code bytes} is full or the file ends. */
    void read(ByteBuffer bytes, long fileOffset) throws IOException;

    long size() throws IOException;

    void truncate(long size) throws IOException;

    /**
     * Makes the content durable. Do not retry after a failure: the operating system may have
     * dropped the data, and a second sync could still succeed.
     */
    void sync() throws IOException;

    @Override
    void close() throws IOException;
  }

  /** Accesses the files of the operating system. */
  static final class OperatingSystemFiles implements FileAccess {
    @Override
    public Handle create(Path file) throws IOException {
      return new ChannelHandle(
          DataDirectory.openPrivate(file, CREATE, TRUNCATE_EXISTING, READ, WRITE));
    }

    @Override
    public Handle reopen(Path file) throws IOException {
      return new ChannelHandle(FileChannel.open(file, READ, WRITE));
    }

    @Override
    public Handle read(Path file) throws IOException {
      return new ChannelHandle(FileChannel.open(file, READ));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void delete(Path file) throws IOException {
      Files.deleteIfExists(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
      DataDirectory.sync(directory);
    }

    private record ChannelHandle(FileChannel channel) implements Handle {
      @Override
      public void write(ByteBuffer bytes, long fileOffset) throws IOException {
        for (var offset = fileOffset; bytes.hasRemaining(); ) {
          offset += channel.write(bytes, offset);
        }
      }

      @Override
      public void read(ByteBuffer bytes, long fileOffset) throws IOException {
        for (var offset = fileOffset; bytes.hasRemaining(); ) {
          var read = channel.read(bytes, offset);
          if (read < 0) {
            return;
          }
          offset += read;
        }
      }

      @Override
      public long size() throws IOException {
        return channel.size();
      }

      @Override
      public void truncate(long size) throws IOException {
        channel.truncate(size);
      }

      @Override
      public void sync() throws IOException {
        channel.force(true);
      }

      @Override
      public void close() throws IOException {
        channel.close();
      }
    }
  }
}
