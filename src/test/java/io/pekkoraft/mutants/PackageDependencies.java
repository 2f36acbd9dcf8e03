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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.JavaFileObject.Kind;

/** The dependencies between the packages of this library, read from the compiled classes. */
final class PackageDependencies {
  /** Also matches the name of a class in a string, such as a configuration. */
  private static final Pattern CLASS_NAME = Pattern.compile("io[/.]pekkoraft[/.][\\w/.$]+");

  private final Map<String, JavaFileObject> classFiles = new HashMap<>();
  private final Map<String, Set<String>> usedClasses = new HashMap<>();
  private final List<String> mainClasses;

  /** Lists the classes on the class path, whose entries may be directories or jars. */
  PackageDependencies(JavaFileManager files) {
    try {
      for (var file : files.list(CLASS_PATH, "io.pekkoraft", Set.of(Kind.CLASS), true)) {
        classFiles.putIfAbsent(files.inferBinaryName(CLASS_PATH, file), file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    mainClasses = classFiles.keySet().stream().filter(SourceFiles::isMainClass).toList();
  }

  private Set<String> usedBy(String className) {
    return usedClasses.computeIfAbsent(className, this::readUsedClasses);
  }

  private Set<String> readUsedClasses(String className) {
    try (var in = classFiles.get(className).openInputStream()) {
      // A class file stores ASCII class names as plain bytes, so a text search finds them.
      var constants = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
      return CLASS_NAME
          .matcher(constants)
          .results()
          .map(name -> name.group().replace('/', '.'))
          .filter(classFiles::containsKey)
          .collect(toSet());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * The packages of {@code classes}, and all that depend on them directly or indirectly.
   *
   * <p>Tests share their packages with the main classes, and most packages have a test that depends
   * on many others. Of the test classes, only those count that {@code entryPoints} can reach.
   */
  Set<String> dependentsOf(Collection<String> classes, List<String> entryPoints) {
    var directDependents = new HashMap<String, Set<String>>();
    for (var user :
        closure(Stream.concat(mainClasses.stream(), entryPoints.stream()), this::usedBy)) {
      var dependent = packageOf(user);
      for (var used : usedBy(user)) {
        directDependents.computeIfAbsent(packageOf(used), _ -> new HashSet<>()).add(dependent);
      }
    }
    return closure(
        classes.stream().map(PackageDependencies::packageOf),
        used -> directDependents.getOrDefault(used, Set.of()));
  }

  private static Set<String> closure(Stream<String> start, Function<String, Set<String>> next) {
    var found = new HashSet<String>();
    var toVisit = new ArrayDeque<>(start.toList());
    while (!toVisit.isEmpty()) {
      var name = toVisit.remove();
      if (found.add(name)) {
        toVisit.addAll(next.apply(name));
      }
    }
    return found;
  }

  static String packageOf(String className) {
    return className.substring(0, className.lastIndexOf('.'));
  }
}
