package io.pekkoraft.bench.application;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;

/**
 * Builds and controls {@code preload.c}, which hides pauses from the processes of a system and
 * slows their syncs.
 */
final class Preload {
  private static final int PAUSED_NANOS = 0;
  private static final int SYNC_NANOS = 8;

  private final Path library;
  private final ByteBuffer control;

  Preload(Path directory) throws IOException {
    var source = directory.resolve("preload.c");
    try (var text = Preload.class.getResourceAsStream("/application/preload.c")) {
      Files.copy(text, source);
    }
    var file = Files.write(directory.resolve("control"), new byte[2 * Long.BYTES]);
    this.library = directory.resolve("preload.so");
    Shell.run(
        directory,
        List.of(
            "cc",
            "-O2",
            "-shared",
            "-fPIC",
            "-DCONTROL_FILE=\"" + file + "\"",
            "-o",
            library.toString(),
            source.toString(),
            "-ldl"));
    for (var shared : List.of(file, library)) { // with the user postgres
      Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    try (var channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      this.control =
          channel
              .map(FileChannel.MapMode.READ_WRITE, 0, channel.size())
              .order(ByteOrder.nativeOrder());
    }
  }

  /** The words that precede a command. */
  List<String> launcher() {
    return List.of("env", "LD_PRELOAD=" + library);
  }

  /** Sets the clocks back. The processes must have been stopped for at least that long. */
  void hidePause(long nanos) {
    control.putLong(PAUSED_NANOS, control.getLong(PAUSED_NANOS) + nanos);
  }

  void leastSyncTime(Duration time) {
    control.putLong(SYNC_NANOS, time.toNanos());
  }
}
