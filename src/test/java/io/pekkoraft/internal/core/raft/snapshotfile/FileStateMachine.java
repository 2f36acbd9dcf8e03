package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.apache.pekko.serialization.Serialization;

/**
 * A state machine whose state may be larger than the heap. The state is the number of commands and,
 * after the command {@link Fill}, the content of a file that {@link #prepare} has created.
 */
final class FileStateMachine extends StateMachine<FileStateMachine.Contents> {
  /** Adds the prepared file to the state. */
  record Fill() implements Command<Long>, CborSerializable {}

  /** Is only counted. */
  record Write(byte[] bytes) implements Command<Long>, CborSerializable {}

  private static final int BUFFER_BYTES = 64 * 1024;

  private final Path prepared;

  record Contents(long count, Optional<Path> file) {}

  FileStateMachine(Path prepared) {
    this.prepared = prepared;
  }

  /** Creates a file of {@code size} bytes that can't be compressed. */
  static Path prepare(Path file, long size) throws IOException {
    var random = new SplittableRandom(1);
    var buffer = new byte[BUFFER_BYTES];
    try (var out = Files.newOutputStream(file)) {
      for (var left = size; left > 0; left -= buffer.length) {
        random.nextBytes(buffer);
        out.write(buffer, 0, (int) Math.min(left, buffer.length));
      }
    }
    return file;
  }

  @Override
  public Contents emptyState() {
    return new Contents(0, Optional.empty());
  }

  @Override
  public CommandHandler<Contents> commandHandler() {
    return (context, state, command) -> {
      var isFill = command instanceof Fill;
      var next = new Contents(state.count() + 1, isFill ? Optional.of(prepared) : state.file());
      return Effect().persist(next).thenReply(next.count());
    };
  }

  @Override
  public SnapshotFormat<Contents> snapshotFormat(Serialization serialization) {
    return new SnapshotFormat<>() {
      @Override
      public void write(Contents state, OutputStream out) throws IOException {
        var data = new DataOutputStream(out);
        data.writeLong(state.count());
        data.writeBoolean(state.file().isPresent());
        data.flush();
        if (state.file().isPresent()) {
          try (var in = Files.newInputStream(state.file().get())) {
            in.transferTo(out);
          }
        }
      }

      @Override
      public Contents read(InputStream in) throws IOException {
        var data = new DataInputStream(in);
        var count = data.readLong();
        if (!data.readBoolean()) {
          return new Contents(count, Optional.empty());
        }
        var copy = Files.createTempFile(prepared.getParent(), "state", ".bin");
        try (var out = Files.newOutputStream(copy)) {
          in.transferTo(out);
        }
        if (checksum(copy) != checksum(prepared)) {
          throw new IOException("The file " + copy + " from a snapshot differs from " + prepared);
        }
        return new Contents(count, Optional.of(copy));
      }

      /** Compares checksums directly, because {@code read} would create a copy of the file. */
      @Override
      public void verify(Contents written, InputStream in) throws IOException {
        var data = new DataInputStream(in);
        data.readLong();
        if (data.readBoolean() && checksum(in) != checksum(prepared)) {
          throw new IOException("A written snapshot does not contain the bytes of " + prepared);
        }
      }
    };
  }

  private static long checksum(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return checksum(in);
    }
  }

  private static long checksum(InputStream in) throws IOException {
    var crc = new CRC32C();
    var buffer = new byte[BUFFER_BYTES];
    for (var size = in.read(buffer); size > 0; size = in.read(buffer)) {
      crc.update(buffer, 0, size);
    }
    return crc.getValue();
  }
}
