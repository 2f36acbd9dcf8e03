package io.pekkoraft.internal.core.common.files;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/**
 * Measures the total size of the files in a directory and its subdirectories. A node uses it to
 * report its disk usage.
 */
public final class DirectorySize {
  /**
   * The maximum depth of the traversal. It is deeper than any directory tree that the library
   * creates, and stops the traversal in a cycle of symbolic links.
   */
  private static final int MAX_DEPTH = 8;

  private DirectorySize() {}

  /**
   * Returns the total size in bytes of the files under a directory. A file with several hard links,
   * such as a database file that is also part of a RocksDB checkpoint, is normally counted once.
   * This method blocks.
   */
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
