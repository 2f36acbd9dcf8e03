package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the Raft library without the rest of the project. {@link ArchitectureTest} reads class
 * files, and so misses the dependencies that only the sources have: imports for Javadoc, and
 * constants that the compiler has inlined.
 */
@FullTier
class RaftLayerTest {
  private static final Path ROOT = Path.of("src/main/java/io/pekkoraft");

  /** The public packages of the Raft library, without their subpackages. */
  private static final List<String> PUBLIC_PACKAGES =
      List.of(
          "",
          "admin",
          "admin/backup",
          "admin/health",
          "protocol",
          "javadsl",
          "tls",
          "lock",
          "cluster/javadsl");

  /** The internal packages of the Raft library, with their subpackages. */
  private static final List<String> INTERNAL_TREES = List.of("internal/core", "internal/cluster");

  /**
   * The jars that the Raft library may use. RocksDB, Pekko HTTP and Pekko Projection are absent.
   */
  private static final Pattern JARS =
      Pattern.compile(
          "(pekko-(actor|actor-typed|cluster|cluster-sharding|coordination|persistence|remote|serialization-jackson"
              + "|slf4j|stream|management-cluster-bootstrap)_|scala-library|config-|jackson-|lz4-"
              + "|netty-|bc[a-z]+-jdk18on|slf4j-api|jspecify|pcollections|reactive-streams).*[.]jar");

  @Test
  @DisplayName("the Raft library compiles without the store, projections, recovery and operations")
  void compilesAlone(@TempDir Path classes) throws IOException {
    var sources = new ArrayList<Path>();
    for (var directory : PUBLIC_PACKAGES) {
      sources.addAll(sourcesIn(directory, 1));
    }
    for (var directory : INTERNAL_TREES) {
      sources.addAll(sourcesIn(directory, Integer.MAX_VALUE));
    }
    var classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> JARS.matcher(new File(entry).getName()).matches())
            .collect(Collectors.joining(File.pathSeparator));
    var options =
        List.of("-proc:none", "-sourcepath", "", "-cp", classPath, "-d", classes.toString());

    var compiler = ToolProvider.getSystemJavaCompiler();
    var errors = new StringWriter();
    try (var files = compiler.getStandardFileManager(null, null, null)) {
      var units = files.getJavaFileObjectsFromPaths(sources);
      var compiled = compiler.getTask(errors, files, null, options, null, units).call();

      assertThat(compiled).withFailMessage(errors::toString).isTrue();
    }
    assertThat(classes.resolve("io/pekkoraft/cluster/javadsl/ClusterRaft.class")).exists();
  }

  private static List<Path> sourcesIn(String directory, int depth) throws IOException {
    try (var files = Files.walk(ROOT.resolve(directory), depth)) {
      return files.filter(file -> file.toString().endsWith(".java")).toList();
    }
  }
}
