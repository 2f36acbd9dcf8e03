package io.pekkoraft.internal.common.files;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigOrigin;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Typesafe Config silently ignores an include without {@code classpath(...)} in a file that was
 * named without a directory, and in a resource that lies in a directory.
 */
public final class IgnoredIncludes {
  private static final Pattern INCLUDE =
      Pattern.compile("(?m)^[^#/\\n]*\\binclude\\s+\"(pekko-raft(?:-[a-z-]+)?)(?:\\.conf)?\"");

  private IgnoredIncludes() {}

  /**
   * @throws IllegalArgumentException if that has happened to one of the library's files
   */
  public static void refuse(Config config) {
    var origins =
        config.entrySet().stream()
            .map(it -> it.getValue().origin().withLineNumber(-1).withComments(null))
            .collect(Collectors.toSet());
    origins.stream().filter(IgnoredIncludes::missesClassPath).forEach(it -> refuse(it, origins));
  }

  private static boolean missesClassPath(ConfigOrigin origin) {
    return origin.resource() == null
        ? origin.filename() != null && new File(origin.filename()).getParent() == null
        : origin.resource().contains("/") && origin.url() != null;
  }

  private static void refuse(ConfigOrigin source, Set<ConfigOrigin> origins) {
    for (var include = INCLUDE.matcher(textOf(source.url())); include.find(); ) {
      var name = include.group(1);
      // pekko-raft.conf has no value of its own.
      var file = (name.equals("pekko-raft") ? "pekko-raft-cluster" : name) + ".conf";
      if (origins.stream().noneMatch(origin -> origin.description().contains(file))) {
        throw new IllegalArgumentException(
            "Typesafe Config has ignored the line include \""
                + name
                + "\" in "
                + source.description()
                + ". Write include classpath(\""
                + name
                + "\").");
      }
    }
  }

  private static String textOf(URL source) {
    try (var content = source.openStream()) {
      return new String(content.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException gone) {
      return "";
    }
  }
}
