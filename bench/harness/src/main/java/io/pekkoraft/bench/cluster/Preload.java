package io.pekkoraft.bench.cluster;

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
import java.util.concurrent.TimeUnit;

/**
 * Builds and controls {@code preload.c}, which hides pauses from the processes of a system, slows
 * their syncs, and counts some of their system calls.
 */
public final class Preload {
  private static final int PAUSED_NANOS = 0;
  private static final int SYNC_NANOS = 8;
  private static final int SYNCS = 64;
  private static final int CALLS = 72;
  private static final int CONTROL_BYTES = 128;

  private final Path library;
  private final ByteBuffer control;

  /** Empty unless the processes are stopped. */
  private List<Long> paused = List.of();

  private long pausedAtNanos;

  /**
   * @param counts whether to count calls, which only the processes of this user can do
   */
  public Preload(Path directory, boolean counts) throws IOException {
    var source = directory.resolve("preload.c");
    try (var text = Preload.class.getResourceAsStream("/preload.c")) {
      Files.copy(text, source);
    }
    var file = Files.write(directory.resolve("control"), new byte[CONTROL_BYTES]);
    this.library = directory.resolve("preload.so");
    Shell.run(
        directory,
        List.of(
            "cc",
            "-O2",
            "-shared",
            "-fPIC",
            "-DCONTROL_FILE=\"" + file + "\"",
            "-DCOUNTS=" + (counts ? 1 : 0),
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
  public List<String> launcher() {
    return List.of("env", "LD_PRELOAD=" + library);
  }

  /** Stops the processes, so that they cost the other systems nothing. */
  public synchronized void pause(List<Long> pids) throws IOException, InterruptedException {
    paused = pids;
    Shell.signal("STOP", paused);
    // If a thread read a clock after the recorded time, that clock would later go back.
    for (var pid : paused) {
      while (!isStoppedOrGone(pid)) {
        TimeUnit.MILLISECONDS.sleep(1);
      }
    }
    TimeUnit.MILLISECONDS.sleep(2);
    pausedAtNanos = System.nanoTime();
  }

  private static boolean isStoppedOrGone(long pid) {
    try {
      return Files.readString(Path.of("/proc/" + pid + "/stat")).matches("(?s).*\\) [TZ] .*");
    } catch (IOException gone) {
      return true;
    }
  }

  /** Lets the processes continue at the time at which they were stopped. */
  public synchronized void resume() throws IOException {
    if (!paused.isEmpty()) {
      var pause = System.nanoTime() - pausedAtNanos;
      control.putLong(PAUSED_NANOS, control.getLong(PAUSED_NANOS) + pause);
      Shell.signal("CONT", paused);
      paused = List.of();
    }
  }

  public void leastSyncTime(Duration time) {
    control.putLong(SYNC_NANOS, time.toNanos());
  }

  /** The calls of {@code fsync} and {@code fdatasync} so far. */
  long syncs() {
    return control.getLong(SYNCS);
  }

  /** The syncs, and the calls for the network and for polling other than read and write. */
  long calls() {
    return control.getLong(CALLS);
  }
}
