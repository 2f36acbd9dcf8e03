package io.pekkoraft;

import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Locates the external programs that some tests need. If a required program is not installed, the
 * test is skipped, except in CI, where the test fails.
 */
public final class Programs {
  private Programs() {}

  /** The first of these programs that is on the {@code PATH}. */
  public static Path require(String debianPackage, String... names) {
    return Stream.of(names)
        .flatMap(name -> find(name).stream())
        .findFirst()
        .orElseGet(() -> missing(names[0] + " is missing: apt-get install " + debianPackage));
  }

  /** Like {@link #require}, for a program that Debian lacks. */
  public static Path requireFromConda(String condaPackage, String name) {
    return find(name)
        .orElseGet(
            () -> missing(name + " is missing: install " + condaPackage + " from conda-forge"));
  }

  /** Like {@link #require}, for a file that a command installs. */
  public static Path requireFile(Path file, String command) {
    return Files.exists(file) ? file : missing(file + " is missing: " + command);
  }

  private static Optional<Path> find(String name) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .map(directory -> Path.of(directory, name))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** Skips the test, or fails it in CI. The message says what is missing, and how to get it. */
  public static <T> T missing(String message) {
    return System.getenv("PEKKO_RAFT_CI") == null ? abort(message) : fail(message);
  }
}
