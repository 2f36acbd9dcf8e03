package io.pekkoraft.internal.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigOrigin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells which of the library's files a configuration includes. They set only single values. A list
 * would replace Pekko's wherever the application's settings are resolved before Pekko's defaults
 * are added, so the extensions are listed in {@code reference.conf}, and ask here.
 */
final class Includes {
  private static final Pattern INCLUDE =
      Pattern.compile("(?m)^[^#/\\n]*\\binclude\\s+\"(pekko-raft-[a-z-]+)(?:\\.conf)?\"");

  private Includes() {}

  static boolean hasPersistence(Config config) {
    return config.hasPath("pekko-raft.persistence.journal.class");
  }

  static boolean hasCluster(Config config) {
    return config.hasPath("pekko.actor.mailbox.raft-first-seed");
  }

  /** Also if the application has overridden one of the two, of which the node then warns. */
  static boolean hasDowning(Config config) {
    return Stream.of("downing-provider-class", "failure-detector.implementation-class")
        .map("pekko.cluster."::concat)
        .anyMatch(key -> config.hasPath(key) && config.getString(key).startsWith("io.pekkoraft."));
  }

  /**
   * Typesafe Config silently ignores the includes of a file whose name has no directory.
   *
   * @throws IllegalArgumentException if that has happened to one of the library's
   */
  static void refuseIgnored(Config config) {
    var origins = config.entrySet().stream().map(it -> it.getValue().origin()).toList();
    origins.stream()
        .map(ConfigOrigin::filename)
        .filter(Objects::nonNull)
        .distinct()
        .map(Path::of)
        .filter(file -> file.getParent() == null)
        .forEach(file -> refuseIgnored(file, origins));
  }

  private static void refuseIgnored(Path file, List<ConfigOrigin> origins) {
    for (var include = INCLUDE.matcher(textOf(file)); include.find(); ) {
      var name = include.group(1);
      if (origins.stream().noneMatch(origin -> origin.description().contains(name + ".conf"))) {
        throw new IllegalArgumentException(
            "The line include \""
                + name
                + "\" in "
                + file
                + " has had no effect, because the file was named without a directory. Name it ./"
                + file
                + ", or write include classpath(\""
                + name
                + "\").");
      }
    }
  }

  private static String textOf(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException gone) {
      return "";
    }
  }
}
