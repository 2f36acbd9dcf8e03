package io.pekkoraft.internal.core.common.files;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/** Measures how many bytes the files under a directory take. */
public final class DirectorySize {
  /** Deeper than any directory of the library; ends a cycle of symbolic links. */
  private static final int MAX_DEPTH = 8;

  private DirectorySize() {}

  /** A file counts once, although a checkpoint has a hard link to it. Blocks. */
  public static long of(File directory) {
    return sizeOf(directory, 0, new HashSet<>());
  }

  private static long sizeOf(File file, int depth, Set<Object> seen) {
    var children = depth < MAX_DEPTH ? file.listFiles() : null;
    if (children != null) {
      return Arrays.stream(children).mapToLong(child -> sizeOf(child, depth + 1, seen)).sum();
    }
    try {
      var attributes = Files.readAttributes(file.toPath(), BasicFileAttributes.class);
      return attributes.fileKey() == null || seen.add(attributes.fileKey()) ? attributes.size() : 0;
    } catch (IOException deletedMeanwhile) {
      return 0;
    }
  }
}
