package io.pekkoraft.mutants;

import static java.util.stream.Collectors.toSet;
import static javax.tools.StandardLocation.CLASS_PATH;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.JavaFileObject.Kind;

/** The dependencies between the packages of this library, read from the compiled classes. */
final class PackageDependencies {
  private static final Pattern CLASS_NAME = Pattern.compile("(io/pekkoraft(?:/[a-z]+)*)/[A-Z]");

  /** For each package, the packages that depend on it. Names have slashes, as in class files. */
  private final Map<String, Set<String>> directDependents = new HashMap<>();

  private PackageDependencies() {}

  /**
   * Reads the dependencies of the main classes on the class path, and of the test classes in or
   * below {@code testPackages}, which are relative to {@code io.pekkoraft}.
   */
  static PackageDependencies of(JavaFileManager files, String... testPackages) {
    var dependencies = new PackageDependencies();
    var prefixes = Stream.of(testPackages).map(name -> "io.pekkoraft." + name + ".").toList();
    try {
      for (var file : files.list(CLASS_PATH, "io.pekkoraft", Set.of(Kind.CLASS), true)) {
        var name = files.inferBinaryName(CLASS_PATH, file);
        if (SourceFiles.isMainClass(name) || prefixes.stream().anyMatch(name::startsWith)) {
          dependencies.add(name, file);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return dependencies;
  }

  private void add(String className, JavaFileObject file) {
    try (var in = file.openInputStream()) {
      // A class file stores ASCII class names as plain bytes, so a text search finds them.
      var constants = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
      var names =
          CLASS_NAME.matcher(constants).results().map(name -> name.group(1)).collect(toSet());
      var dependent = packageOf(className).replace('.', '/');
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
