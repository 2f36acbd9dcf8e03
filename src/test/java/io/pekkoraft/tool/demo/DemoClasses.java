package io.pekkoraft.tool.demo;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.pekkoraft.tool.cli.Main;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;

/**
 * Provides the class path for the demo processes that tests start, and a class data sharing archive
 * (JEP 350) that makes them start faster. The JVM archives only classes from jars, so the project's
 * classes are first packed into a jar.
 */
final class DemoClasses {
  private static final Path CLASSES = Path.of("target", "classes");
  private static final Path DIRECTORY = Path.of("target", "demo-classes");
  private static final Path JAR = DIRECTORY.resolve("demo.jar");
  private static final Path ARCHIVE = DIRECTORY.resolve("demo.jsa");
  private static final List<String> ARGUMENTS = ensureArchiveAndBuildArguments();

  private DemoClasses() {}

  /** The arguments of {@code java}: options, class path and main class. */
  static List<String> arguments() {
    return ARGUMENTS;
  }

  private static List<String> ensureArchiveAndBuildArguments() {
    try {
      Files.createDirectories(DIRECTORY);
      try (var channel = FileChannel.open(DIRECTORY.resolve("lock"), CREATE, WRITE)) {
        channel.lock(); // Other test processes wait for the archive.
        if (!isArchiveUpToDate()) {
          Files.deleteIfExists(ARCHIVE);
          packJar();
          var data = Files.createTempDirectory(DIRECTORY, "data");
          DemoProcess.startAndStopNode(argumentsWith("-XX:ArchiveClassesAtExit=" + ARCHIVE), data);
        }
      }
      return argumentsWith("-XX:SharedArchiveFile=" + ARCHIVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> argumentsWith(String archiveOption) {
    return List.of(archiveOption, "-cp", classPath(), Main.class.getName());
  }

  /**
   * The class path of the test without the test classes, whose settings and logging differ from the
   * demo's.
   */
  private static String classPath() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(element -> !element.endsWith("test-classes"))
        .map(element -> Path.of(element).endsWith(CLASSES) ? JAR.toString() : element)
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static boolean isArchiveUpToDate() throws IOException {
    if (!Files.exists(ARCHIVE)) {
      return false;
    }
    var packedAt = Files.getLastModifiedTime(JAR);
    try (var files = Files.walk(CLASSES)) {
      return files.allMatch(path -> path.toFile().lastModified() <= packedAt.toMillis());
    }
  }

  private static void packJar() throws IOException {
    try (var jar = new JarOutputStream(Files.newOutputStream(JAR));
        var files = Files.walk(CLASSES)) {
      for (var file : files.filter(Files::isRegularFile).sorted().toList()) {
        var name = CLASSES.relativize(file).toString().replace(File.separatorChar, '/');
        jar.putNextEntry(new JarEntry(name));
        Files.copy(file, jar);
      }
    }
  }
}
