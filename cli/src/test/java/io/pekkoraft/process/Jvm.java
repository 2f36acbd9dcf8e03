package io.pekkoraft.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.Repository;
import java.io.File;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import shop.Shop;

/**
 * Builds the command lines for the child JVMs that run the sample shop. The JVMs use class data
 * sharing, so that they start with less processor time.
 */
final class Jvm {
  static final Path DIRECTORY = Path.of("target", "processes").toAbsolutePath();
  private static final List<String> CLASS_PATH =
      List.of(System.getProperty("java.class.path").split(File.pathSeparator));

  /** Only the dependencies are archived, so the archive outlasts changes of our code. */
  static final String JARS =
      CLASS_PATH.stream()
          .filter(entry -> !Repository.isModule(entry))
          .collect(Collectors.joining(File.pathSeparator));

  /** The project's classes, including those of its tests and samples. */
  static final List<String> PROJECT = CLASS_PATH.stream().filter(Repository::isModule).toList();

  /** The project's classes without its tests and samples. */
  static final List<String> LIBRARY =
      PROJECT.stream().filter(entry -> !Repository.isTests(entry)).toList();

  private static final Path ARCHIVE =
      DIRECTORY.resolve("%x.jsa".formatted((Runtime.version() + JARS).hashCode()));

  private Jvm() {}

  /**
   * @param classPath entries that take precedence over the project's classes
   */
  static List<String> command(List<String> options, List<String> classPath, Class<?> main) {
    return command(options, classPath, PROJECT, main);
  }

  /**
   * @param library entries that replace the project's classes
   */
  static List<String> command(
      List<String> options, List<String> classPath, List<String> library, Class<?> main) {
    var entries = new ArrayList<>(List.of(JARS));
    entries.addAll(classPath);
    entries.addAll(library);
    var command =
        ChildJvm.command(
            "-Xmx256m",
            "-Xmn64m",
            "-XX:+ExitOnOutOfMemoryError",
            // The Pekko Discovery in target/sample-lib is older than the Pekko of this build.
            "-Dpekko.fail-mixed-versions=off",
            "-XX:SharedArchiveFile=" + ARCHIVE);

    command.addAll(options);
    command.addAll(List.of("-cp", String.join(File.pathSeparator, entries), main.getName()));
    return command;
  }

  /** Archives the classes that a shop of one node loads, unless an earlier test has done so. */
  static void archiveClasses() throws Exception {
    try (var lock =
        FileChannel.open(Files.createDirectories(DIRECTORY).resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      if (Files.exists(ARCHIVE)) {
        return;
      }
      var classes = DIRECTORY.resolve("classes.txt");
      try (var cluster = new ShopCluster("archive", Shop.class, 1, number -> Host.LOOPBACK)) {
        var node = cluster.node(1);
        node.set("pekko-raft.placement.replicas = 1");
        node.set("pekko.cluster.seed-nodes = [" + node.seedNode() + "]");
        node.addJvmOption("-XX:DumpLoadedClassList=" + classes);
        cluster.start(1);
        node.post("/products/tea/receive/1", "");
        node.post("/products/tea/sell/1", "");
        node.get("/sales");
        node.stop();
      }
      Host.run(
          ChildJvm.JAVA,
          "-Xshare:dump",
          // A JVM reports an error if the archive was dumped with another value of this option.
          "--enable-native-access=ALL-UNNAMED",
          "-Xlog:disable",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote",
          "-XX:+UseSerialGC",
          "-XX:SharedClassListFile=" + classes,
          "-XX:SharedArchiveFile=" + ARCHIVE,
          "-cp",
          JARS);
    }
  }
}
