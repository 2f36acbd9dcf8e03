package io.pekkoraft.mutants;

import static java.util.stream.Collectors.toMap;

import io.pekkoraft.Repository;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;

/** Finds the source file of a main class, in whichever module it is. */
final class SourceFiles {
  /** The files by the qualified name of their top-level class. */
  private static final Map<String, Path> FILES = index();

  private SourceFiles() {}

  private static Map<String, Path> index() {
    try {
      return Repository.sources("src/main/java").stream()
          .filter(file -> !file.endsWith("package-info.java"))
          .collect(toMap(SourceFiles::className, file -> file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the source file of a top-level class.
   *
   * @param type the simple name of the class. If several classes have that name, the end of the
   *     package must precede it, as in {@code javadsl.ViewReader}.
   */
  static Path of(String type) {
    var suffix = "." + type;
    var names = FILES.keySet().stream().filter(name -> name.endsWith(suffix)).toList();
    if (names.size() != 1) {
      throw new IllegalStateException(type + " must name one main class, but names " + names);
    }
    return FILES.get(names.getFirst());
  }

  /** Whether a top-level or nested class, given by its binary name, is from the main sources. */
  static boolean isMainClass(String name) {
    return FILES.containsKey(name.split("\\$", 2)[0]);
  }

  private static String className(Path file) {
    return file.toString()
        .replace(File.separatorChar, '.')
        .replaceAll("^.*src\\.main\\.java\\.|\\.java$", "");
  }
}
