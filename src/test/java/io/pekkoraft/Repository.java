package io.pekkoraft;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Finds the files of the modules. Paths are relative to the repository's root, where tests run. */
public final class Repository {
  /** The parent of each module's {@code src}, from the lowest module to the highest. */
  private static final List<Path> MODULES =
      List.of(Path.of(""), Path.of("cluster"), Path.of("journal"), Path.of("cli"));

  private Repository() {}

  /** The Java files below a directory, such as {@code src/main/java}, of all modules. */
  public static List<Path> sources(String directory) throws IOException {
    var sources = new ArrayList<Path>();
    for (var module : MODULES) {
      try (var files = Files.walk(module.resolve(directory))) {
        files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
      }
    }
    return sources;
  }

  /** The directory {@code src/test/resources} of the module that has this test class. */
  public static Path resourcesOf(Class<?> test) {
    var source = "src/test/java/" + test.getNestHost().getName().replace('.', '/') + ".java";
    return MODULES.stream()
        .filter(module -> Files.exists(module.resolve(source)))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("No module has " + source))
        .resolve("src/test/resources");
  }

  /** Whether an entry of the class path belongs to a module, which may be a directory or a jar. */
  public static boolean isModule(String entry) {
    return !entry.endsWith(".jar") || new File(entry).getName().startsWith("pekko-raft");
  }

  /** Whether an entry of the class path holds the tests of a module. */
  public static boolean isTests(String entry) {
    return entry.endsWith("test-classes") || (isModule(entry) && entry.endsWith("-tests.jar"));
  }
}
