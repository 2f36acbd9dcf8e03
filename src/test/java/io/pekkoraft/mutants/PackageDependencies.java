package io.pekkoraft.mutants;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** The dependencies between the packages of this library, read from the compiled classes. */
final class PackageDependencies {
  private static final Pattern CLASS_NAME = Pattern.compile("(io/pekkoraft(?:/[a-z]+)*)/[A-Z]");

  /** For each package, the packages that depend on it. Names have slashes, as in class files. */
  private final Map<String, Set<String>> directDependents = new HashMap<>();

  private PackageDependencies() {}

  /** Reads the dependencies from all class files below the directories {@code roots}. */
  static PackageDependencies of(Path... roots) {
    var dependencies = new PackageDependencies();
    for (var root : List.of(roots)) {
      try (var files = Files.walk(root)) {
        files.filter(file -> file.toString().endsWith(".class")).forEach(dependencies::add);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return dependencies;
  }

  private void add(Path file) {
    try {
      // A class file stores ASCII class names as plain bytes, so a text search finds them.
      var constants = Files.readString(file, StandardCharsets.ISO_8859_1);
      var names =
          CLASS_NAME.matcher(constants).results().map(name -> name.group(1)).collect(toSet());
      var path = file.getParent().toString();
      var dependent = path.substring(path.indexOf("io/pekkoraft"));
      names.forEach(
          used -> directDependents.computeIfAbsent(used, name -> new HashSet<>()).add(dependent));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The packages of {@code classes}, and all that depend on them directly or indirectly. */
  Set<String> dependentsOf(Collection<String> classes) {
    var dependents = new HashSet<String>();
    var toVisit = new ArrayDeque<String>();
    classes.forEach(name -> toVisit.add(packageOf(name).replace('.', '/')));
    while (!toVisit.isEmpty()) {
      var used = toVisit.remove();
      if (dependents.add(used)) {
        toVisit.addAll(directDependents.getOrDefault(used, Set.of()));
      }
    }
    return dependents.stream().map(name -> name.replace('/', '.')).collect(toSet());
  }

  static String packageOf(String className) {
    return className.substring(0, className.lastIndexOf('.'));
  }
}
