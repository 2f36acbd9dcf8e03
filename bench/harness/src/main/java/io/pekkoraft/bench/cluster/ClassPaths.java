package io.pekkoraft.bench.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;
import java.util.zip.ZipFile;

/**
 * Assembles the class paths of the systems. Directories are packed into jars, because an AOT cache
 * needs jars, and because all builds must start from the same kind of file.
 */
public final class ClassPaths {
  private final Path modules;
  private final Path packed;
  private final Map<Path, Path> jars = new HashMap<>();

  /**
   * @param modules the directory that contains the module of each system
   * @param packed the directory for the new jars
   */
  public ClassPaths(Path modules, Path packed) {
    this.modules = modules;
    this.packed = packed;
  }

  Path module(Implementation implementation) {
    return modules.resolve(implementation.module());
  }

  /**
   * @param library jars or directories that replace the installed Pekko Raft, unless it is empty
   */
  List<Path> of(Implementation implementation, List<Path> library) throws IOException {
    var target = module(implementation).resolve("target");
    var all = new ArrayList<>(List.of(jar(target.resolve("classes"))));
    for (var entry : library) {
      all.add(jar(entry));
    }
    for (var entry : split(Files.readString(target.resolve("classpath.txt")).strip())) {
      if (library.isEmpty() || !entry.getFileName().toString().startsWith("pekko-raft-core")) {
        all.add(jar(entry));
      }
    }
    return all;
  }

  static List<Path> split(String classPath) {
    return List.of(classPath.split(File.pathSeparator, -1)).stream()
        .map(entry -> Path.of(entry).toAbsolutePath().normalize())
        .toList();
  }

  static boolean hasEntry(List<Path> jars, String name) throws IOException {
    for (var jar : jars) {
      try (var zip = new ZipFile(jar.toFile())) {
        if (zip.getEntry(name) != null) {
          return true;
        }
      }
    }
    return false;
  }

  private Path jar(Path entry) throws IOException {
    if (!Files.exists(entry)) {
      throw new IllegalArgumentException("There is no jar or directory " + entry + ".");
    }
    if (Files.isDirectory(entry) && !jars.containsKey(entry)) {
      var jar = packed.resolve(jars.size() + ".jar");
      String[] arguments = {"--create", "--file", jar.toString(), "-C", entry.toString(), "."};
      if (ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, arguments) != 0) {
        throw new IOException("Can't pack " + entry + " into " + jar);
      }
      jars.put(entry, jar);
    }
    return jars.getOrDefault(entry, entry);
  }
}
