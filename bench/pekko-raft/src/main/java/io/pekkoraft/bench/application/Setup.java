package io.pekkoraft.bench.application;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.TypeConversionException;

/**
 * A system as {@code --systems} names it: {@code BACKEND[@LIBRARY] [JVM-OPTION ...]}.
 *
 * @param library the one jar of a release up to 0.4.0, or a compiled checkout of a later one
 */
record Setup(String name, Backend backend, Path library, List<String> jvmOptions) {
  private static final List<String> CLASS_PATH =
      List.of(System.getProperty("java.class.path").split(File.pathSeparator));

  private static final String INSTALLED =
      CLASS_PATH.stream()
          .filter(entry -> entry.contains("/pekko-raft-core_2.13-"))
          .findFirst()
          .orElseThrow();

  static Setup parse(String text) {
    var words = new ArrayList<>(List.of(text.trim().split(" +")));
    var parts = words.remove(0).split("@", 2);
    var backend =
        Stream.of(Backend.values())
            .filter(each -> each.toString().equals(parts[0]))
            .findFirst()
            .orElseThrow(() ->
                new TypeConversionException(
                    parts[0] + " is none of " + Arrays.toString(Backend.values())));
    var library = Path.of(parts.length == 1 ? INSTALLED : parts[1]).toAbsolutePath();
    if (!Files.exists(library)) {
      throw new TypeConversionException(library + " does not exist");
    }
    return new Setup(
        text.trim().replaceFirst("@\\S*/([^/ ]+)\\.jar", "@$1"), backend, library, words);
  }

  /** The library replaces the installed one, because their reference.conf would be merged. */
  String classPath() {
    if (library.equals(Path.of(INSTALLED).toAbsolutePath())) {
      return String.join(File.pathSeparator, CLASS_PATH);
    }
    var replacement =
        Files.isDirectory(library)
            ? Stream.of("library", "cluster", "journal")
                .map(module -> library.resolve(module).resolve("target/classes").toString())
            : Stream.of(library.toString());
    var others = CLASS_PATH.stream().filter(entry -> !entry.matches(".*/pekko-raft[-a-z]*_2.13-.*"));
    return Stream.concat(others, replacement).collect(Collectors.joining(File.pathSeparator));
  }

  @Override
  public String toString() {
    return name;
  }
}
