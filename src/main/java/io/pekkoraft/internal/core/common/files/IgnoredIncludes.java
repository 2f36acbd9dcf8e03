package io.pekkoraft.internal.core.common.files;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValueType;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects that Typesafe Config has silently ignored an include of one of this library's
 * configuration files, so that the node fails at startup with a clear message instead of running
 * with the wrong settings.
 *
 * <p>This class looks for two cases in which an include without {@code classpath(...)}, such as
 * {@code include "pekko-raft"}, can be ignored. The first is a configuration file that was
 * specified without a directory, as in {@code -Dconfig.file=app.conf}. The second is a classpath
 * resource in a subdirectory, for which Typesafe Config searches only that subdirectory.
 */
public final class IgnoredIncludes {
  private static final String INCLUDE = "(?m)^[^#/\\n]*\\binclude\\s+";
  private static final String NAME = "\"([^\"]+?)(?:\\.conf)?\"";
  private static final Pattern PLAIN_INCLUDE = Pattern.compile(INCLUDE + NAME);
  private static final Pattern ANY_INCLUDE = Pattern.compile(INCLUDE + "[a-z(]*" + NAME);

  private final ClassLoader loader;
  private final Set<String> loadedResources;

  private IgnoredIncludes(ClassLoader loader, Set<String> loadedResources) {
    this.loader = loader;
    this.loadedResources = loadedResources;
  }

  /**
   * Looks for ignored includes in the files and resources from which {@code config} is known to
   * have been loaded.
   *
   * @throws IllegalArgumentException if the check finds that one of the library's configuration
   *     files was not loaded because an include was ignored
   */
  public static void refuse(Config config, ClassLoader loader) {
    var files = new HashSet<String>();
    var resources = new HashSet<String>();
    addSources(config.root(), files, resources);
    // A source that contains only includes is not the origin of any value.
    addIfPresent(files, System.getProperty("config.file"));
    addIfPresent(resources, System.getProperty("config.resource"));
    var check = new IgnoredIncludes(loader, resources);
    files.forEach(check::checkFile);
    resources.forEach(check::checkResource);
  }

  /**
   * Adds the names of the files and resources from which the values of a section come. {@code
   * Config.entrySet} would take longer, because it renders the path of each of Pekko's settings.
   */
  private static void addSources(ConfigObject section, Set<String> files, Set<String> resources) {
    for (var value : section.values()) {
      if (value instanceof ConfigObject inner) {
        addSources(inner, files, resources);
      } else if (value.valueType() != ConfigValueType.NULL) {
        addIfPresent(files, value.origin().filename());
        addIfPresent(resources, value.origin().resource());
      }
    }
  }

  private static void addIfPresent(Set<String> names, @Nullable String name) {
    if (name != null) {
      names.add(name);
    }
  }

  private void checkFile(String file) {
    if (new File(file).getParent() == null) {
      includes(PLAIN_INCLUDE, textOfFile(file)).forEach(name -> checkIgnored(name, file));
    }
  }

  private void checkResource(String resource) {
    var directory = resource.substring(0, resource.lastIndexOf('/') + 1);
    if (!directory.isEmpty()) {
      includes(PLAIN_INCLUDE, textOfResource(resource)).stream()
          .filter(name -> loader.getResource(directory + name + ".conf") == null)
          .forEach(name -> checkIgnored(name, resource));
    }
  }

  private void checkIgnored(String name, String source) {
    if (leadsToMissingFile(name, new HashSet<>())) {
      throw new IllegalArgumentException(
          "Typesafe Config has ignored the line include \""
              + name
              + "\" in "
              + source
              + ". Write include classpath(\""
              + name
              + "\").");
    }
  }

  private boolean leadsToMissingFile(String name, Set<String> visited) {
    if (name.equals("pekko-raft") || name.startsWith("pekko-raft-")) {
      // The values of an include of the cluster or the journal come from the file of that module.
      return !loadedResources.contains(name + ".conf")
          && !loadedResources.contains(name + "-module.conf");
    }
    return visited.add(name)
        && includes(ANY_INCLUDE, textOfResource(name + ".conf")).stream()
            .anyMatch(next -> leadsToMissingFile(next, visited));
  }

  private static List<String> includes(Pattern kind, String text) {
    return kind.matcher(text).results().map(include -> include.group(1)).toList();
  }

  private static String textOfFile(String name) {
    try {
      return Files.readString(Path.of(name));
    } catch (IOException gone) {
      return "";
    }
  }

  private String textOfResource(String name) {
    try (var content = loader.getResourceAsStream(name)) {
      return content == null ? "" : new String(content.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException gone) {
      return "";
    }
  }
}
