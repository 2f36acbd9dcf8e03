package io.pekkoraft.internal.store;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Flips single bits in files, to simulate corruption on a disk. */
public final class BitFlips {
  private BitFlips() {}

  /** The files below a directory whose names match, sorted. */
  public static List<Path> files(Path directory, String regex) {
    return Stream.ofNullable(directory.toFile().listFiles())
        .flatMap(Stream::of)
        .map(File::toPath)
        .flatMap(path -> Stream.concat(Stream.of(path), files(path, regex).stream()))
        .filter(path -> path.getFileName().toString().matches(regex))
        .sorted()
        .toList();
  }

  public static void flip(Path file, long bit) throws IOException {
    try (var open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(bit / 8);
      var value = open.readByte();
      open.seek(bit / 8);
      open.write(value ^ 1 << bit % 8);
    }
  }

  public static void flipMiddle(Path file) throws IOException {
    flip(file, 4 * Files.size(file));
  }
}
