package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Programs;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Release 0.4.0 and its sample shop, built from the repository's history against the dependencies
 * of this build. The sources and the library's classes are cached in {@code target/releases}.
 */
final class PreviousRelease {
  static final String VERSION = "0.4.0";

  private static final String COMMIT = "2f4226c15ccb3e4fd52d7b1f409a142481144aec";
  private static final Path DIRECTORY = Path.of("target", "releases", VERSION).toAbsolutePath();
  private static final Path SOURCES = DIRECTORY.resolve("sources");
  private static final Path CLASSES = DIRECTORY.resolve("classes");

  private PreviousRelease() {}

  /** Builds the release unless it is cached. Without the history, the test is skipped. */
  static PreviousRelease build() throws Exception {
    if (!Files.exists(SOURCES)) {
      Files.move(extract(scratch()), SOURCES);
    }
    if (!Files.exists(CLASSES)) {
      var root = SOURCES.resolve("src/main/java/io/pekkoraft");
      var library =
          javaFiles(root).stream()
              .filter(file -> !file.startsWith(root.resolve("tool")))
              .filter(file -> !file.startsWith(root.resolve("testkit")));
      Files.move(compile(library, Jvm.JARS, scratch()), CLASSES);
    }
    return new PreviousRelease();
  }

  /** The library's entries for a class path. */
  List<String> library() {
    return List.of(CLASSES.toString(), SOURCES.resolve("src/main/resources").toString());
  }

  /** The {@code application.conf} of the release's shop. */
  String shopSettings() throws IOException {
    return Files.readString(SOURCES.resolve("samples/src/main/resources/application.conf"));
  }

  /**
   * Compiles the release's shop and a variant of it against the release.
   *
   * @param main a test class of the package {@code shop}
   * @return the entry for a class path
   */
  String compileShop(Class<?> main, Path directory) throws IOException {
    var variant = Path.of("cli/src/test/java", main.getName().replace('.', '/') + ".java");
    var shop = javaFiles(SOURCES.resolve("samples/src/main/java/shop"));
    var classPath = CLASSES + File.pathSeparator + Jvm.JARS;
    return compile(Stream.concat(shop.stream(), Stream.of(variant)), classPath, directory)
        .toString();
  }

  /** An empty directory, so that an interrupted step leaves nothing incomplete in the cache. */
  private static Path scratch() throws IOException {
    var scratch = DIRECTORY.resolve("scratch");
    Host.run("rm", "-rf", scratch.toString());
    return Files.createDirectories(scratch);
  }

  private static Path extract(Path directory) throws Exception {
    var git = Programs.require("git", "git").toString();
    var lookup =
        new ProcessBuilder(git, "cat-file", "-e", COMMIT).redirectError(Redirect.DISCARD).start();
    if (lookup.waitFor() != 0) {
      Programs.missing("The history of Git lacks release " + VERSION + ": git fetch --unshallow");
    }
    var archive = directory.resolve("sources.tar");
    Host.run(git, "archive", "--output=" + archive, COMMIT, "src/main", "samples/src/main");
    Host.run("tar", "-xf", archive.toString(), "-C", directory.toString());
    Files.delete(archive);
    return directory;
  }

  private static List<Path> javaFiles(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".java")).toList();
    }
  }

  private static Path compile(Stream<Path> files, String classPath, Path directory) {
    var arguments = new ArrayList<>(List.of("-parameters", "-proc:none", "-nowarn"));
    arguments.addAll(List.of("-cp", classPath, "-d", directory.toString()));
    files.forEach(file -> arguments.add(file.toString()));
    var output = new StringWriter();
    var writer = new PrintWriter(output);
    var javac = ToolProvider.findFirst("javac").orElseThrow();
    var exitCode = javac.run(writer, writer, arguments.toArray(String[]::new));
    assertThat(exitCode).as("javac printed: %s", output).isZero();
    return directory;
  }
}
