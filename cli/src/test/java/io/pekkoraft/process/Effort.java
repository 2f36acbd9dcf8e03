package io.pekkoraft.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The elapsed time, processor time and disk writes of this JVM and its child processes. The last
 * two are read from the Linux {@code /proc} file system, and include child processes that have
 * already exited.
 */
record Effort(double seconds, double processorSeconds, long writtenBytes) {
  private static final double TICKS_PER_SECOND = 100;

  static Effort soFar() {
    var self = ProcessHandle.current();
    var ticks = 0L;
    var written = 0L;
    for (var process : Stream.concat(Stream.of(self), self.children()).toList()) {
      var directory = Path.of("/proc", "" + process.pid());
      try {
        // The fields utime, stime, cutime and cstime, counted from the end of the command's name.
        var fields =
            Files.readString(directory.resolve("stat")).replaceFirst(".*\\) ", "").split(" ");
        ticks += Stream.of(fields).skip(11).limit(4).mapToLong(Long::parseLong).sum();
        written +=
            Files.readAllLines(directory.resolve("io")).stream()
                .filter(line -> line.startsWith("write_bytes:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
      } catch (IOException absent) {
        // The process has ended, or the kernel does not count writes.
      }
    }
    return new Effort(System.nanoTime() / 1e9, ticks / TICKS_PER_SECOND, written);
  }

  static Effort since(Effort earlier) {
    var now = soFar();
    return new Effort(
        now.seconds - earlier.seconds,
        now.processorSeconds - earlier.processorSeconds,
        now.writtenBytes - earlier.writtenBytes);
  }

  @Override
  public String toString() {
    return "%.1f s, %.1f processor s, %d MB written"
        .formatted(seconds, processorSeconds, writtenBytes / 1_000_000);
  }
}
