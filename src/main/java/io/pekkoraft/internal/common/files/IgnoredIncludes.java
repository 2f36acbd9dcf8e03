package io.pekkoraft.internal.common.files;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigOrigin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/** Typesafe Config silently ignores the includes of a file whose name has no directory. */
public final class IgnoredIncludes {
  private static final Pattern INCLUDE =
      Pattern.compile("(?m)^[^#/\\n]*\\binclude\\s+\"(pekko-raft-[a-z-]+)(?:\\.conf)?\"");

  private IgnoredIncludes() {}

  /**
   * @throws IllegalArgumentException if that has happened to one of the library's
   */
  public static void refuse(Config config) {
    var origins = config.entrySet().stream().map(it -> it.getValue().origin()).toList();
    origins.stream()
        .map(ConfigOrigin::filename)
        .filter(Objects::nonNull)
        .distinct()
        .map(Path::of)
        .filter(file -> file.getParent() == null)
        .forEach(file -> refuse(file, origins));
  }

  private static void refuse(Path file, List<ConfigOrigin> origins) {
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
