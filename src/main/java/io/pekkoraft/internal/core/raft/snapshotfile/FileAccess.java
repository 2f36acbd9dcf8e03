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
 * The file operations that {@link FileSnapshotStorage} uses. Tests supply their own implementation
 * to simulate a crash between any two operations.
 */
interface FileAccess {
  /** Creates a file, or truncates an existing file, and opens it for reading and writing. */
  Handle create(Path file) throws IOException;

  /** Opens an existing file for reading and writing, and keeps its content. */
  Handle reopen(Path file) throws IOException;

  /** Opens a file for reading only. */
  Handle read(Path file) throws IOException;

  /** Renames a file atomically, replacing any existing file at {@code to}. */
  void rename(Path from, Path to) throws IOException;

  void delete(Path file) throws IOException;

  /** Syncs a directory, which makes the creation and renaming of its files durable. */
  void syncDirectory(Path directory) throws IOException;

  /** An open file. */
  interface Handle extends AutoCloseable {
    /** Writes all remaining bytes of the buffer to the file, starting at {@code fileOffset}. */
    void write(ByteBuffer bytes, long fileOffset) throws IOException;

    /**
     * Reads from {@code fileOffset} until {@code bytes} is full or the end of the file is reached.
     */
    void read(ByteBuffer bytes, long fileOffset) throws IOException;

    long size() throws IOException;

    void truncate(long size) throws IOException;

    /**
     * Makes the file's content durable. Do not retry a failed sync: the operating system may have
     * dropped the data, and may nevertheless report a second sync as successful.
     */
    void sync() throws IOException;

    @Override
    void close() throws IOException;
  }

  /** The production implementation, which accesses the real file system. */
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
