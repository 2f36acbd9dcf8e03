package io.pekkoraft.tool.demo;

import static io.pekkoraft.Futures.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.Repository;
import io.pekkoraft.guide.Counter;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Evolution;
import io.pekkoraft.testkit.Simulation;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the jars that {@code mvn package} writes. */
@FullTier
@Tag("packaged")
class PackagedTest {
  private static final Path JAR = Path.of("target", "pekko-raft.jar");

  @TempDir private Path data;

  @Test
  @DisplayName("the jar is sufficient to run the demo and to serve its pages")
  void runsTheDemo() {
    try (var demo = DemoProcess.ofJar(JAR, "demo", "--port=0", "--data=" + data)) {
      demo.http().putWithRetries("/kv/seat-12A", "taken");
      demo.http().get("/dashboard/main.js").is(200);
      demo.http().get("/console").is(200);
      assertThat(demo.http().get("/kv/seat-12A").is(200).text()).isEqualTo("taken");
    }
  }

  @Test
  @DisplayName("the jar is sufficient to run the ticket office, which reads its sales from RocksDB")
  void runsTheTicketOffice() throws Exception {
    try (var demo = DemoProcess.ofJar(JAR, "demo", "--sharding", "-p", "0", "-d", data + "")) {
      var banner =
          demo.awaitLine(Pattern.compile("ticket office listens on http://127\\.0\\.0\\.1:(\\d+)"));
      var http = new HttpTestClient(Integer.parseInt(banner.group(1)));
      awaitUntil(() -> http.get("/demo/nodes").is(200).json().get("confirmed").intValue() > 0);
      awaitUntil(() -> http.get("/sales").text().contains("hamlet"));
      http.get("/office/failover.js").is(200);
    }
  }

  @Test
  @DisplayName("the jar prints its version")
  void printsVersion() {
    try (var version = DemoProcess.ofJar(JAR, "--version")) {
      assertThat(version.awaitExit()).isZero();
      assertThat(version.lines().get(0)).matches("pekko-raft \\d+\\.\\d+\\.\\d+.*");
    }
  }

  @Test
  @DisplayName("the jar contains the licence and the notice")
  void containsLicence() throws IOException {
    try (var jar = new JarFile(JAR.toFile())) {
      assertThat(jar.getEntry("META-INF/LICENSE")).isNotNull();
      assertThat(jar.getEntry("META-INF/NOTICE")).isNotNull();
    }
  }

  @Test
  @DisplayName("the jar keeps the licences of its dependencies, and THIRD-PARTY.md names each one")
  void containsThirdPartyLicences() throws IOException {
    try (var jar = new JarFile(JAR.toFile());
        var bundled = Files.list(Path.of("cli/target/classes/META-INF/licenses"))) {
      assertThat(jar.getEntry("META-INF/licenses/slf4j-api/META-INF/LICENSE.txt")).isNotNull();
      var list =
          new String(
              jar.getInputStream(jar.getEntry("META-INF/THIRD-PARTY.md")).readAllBytes(), UTF_8);
      var patterns =
          Pattern.compile("`([\\w.*-]+)`")
              .matcher(list)
              .results()
              .map(name -> name.group(1).replace("*", ".*"))
              .toList();
      assertThat(bundled.map(directory -> directory.getFileName().toString()))
          .hasSizeGreaterThan(50)
          .filteredOn(artifact -> patterns.stream().noneMatch(artifact::matches))
          .isEmpty();
    }
  }

  @Test
  @DisplayName("the jar is a multi-release jar without signature files")
  void isUnsignedMultiReleaseJar() throws IOException {
    try (var jar = new JarFile(JAR.toFile())) {
      assertThat(jar.getManifest().getMainAttributes().getValue("Multi-Release")).isEqualTo("true");
      assertThat(jar.stream().map(entry -> entry.getName()))
          .noneMatch(name -> name.matches("META-INF/.*\\.(SF|RSA|DSA)"));
    }
  }

  @Test
  @DisplayName("the jar contains the default settings of all libraries")
  void mergesTheSettings() throws IOException {
    try (var jar = new JarFile(JAR.toFile());
        var all = jar.getInputStream(jar.getEntry("reference.conf"))) {
      var config = ConfigFactory.parseReader(new InputStreamReader(all));
      assertThat(
              Stream.of(
                  "pekko-raft.election-timeout.min",
                  "pekko-raft.placement.replicas",
                  "pekko-raft.event-store.groups",
                  "pekko.http.server.idle-timeout",
                  "pekko.projection.restart-backoff.min-backoff",
                  "pekko.persistence.journal.plugin"))
          .allMatch(config::hasPath);
    }
  }

  @Test
  @DisplayName("the jar has RocksDB's native libraries for x86-64 and ARM64 only")
  void nativeLibraries() throws IOException {
    try (var jar = new JarFile(JAR.toFile())) {
      assertThat(jar.stream().map(JarEntry::getName))
          .filteredOn(name -> name.startsWith("librocksdbjni"))
          .map(name -> name.substring("librocksdbjni-".length(), name.indexOf('.')))
          .containsExactlyInAnyOrder(
              "linux64",
              "linux64-musl",
              "linux-aarch64",
              "linux-aarch64-musl",
              "osx-x86_64",
              "osx-arm64",
              "win64");
    }
  }

  private static File library() {
    return artifact("library", "");
  }

  private static File artifact(String module, String classifier) {
    var name = "pekko-raft-\\w+_2\\.13-[^-]+(-SNAPSHOT)?" + classifier + "\\.jar";
    var jars = new File(module, "target").listFiles((directory, file) -> file.matches(name));
    assertThat(jars).as("jars of mvn package that match %s/target/%s", module, name).hasSize(1);
    return jars[0];
  }

  @Test
  @DisplayName("the testkit jar has the classes that the guide uses, and no tests")
  void testArtifact() throws IOException {
    try (var jar = new JarFile(artifact("library", "-testkit"))) {
      assertThat(jar.stream().map(JarEntry::getName))
          .contains("simulation.conf")
          .contains(
              Stream.of(Simulation.class, Chaos.class, Evolution.class)
                  .map(type -> type.getName().replace('.', '/') + ".class")
                  .toArray(String[]::new))
          .noneMatch(name -> name.matches(".*Test(\\$.*)?\\.class|.*/Lab.*"));
    }
  }

  @Test
  @DisplayName("the build attaches the sources of the library and of the test kit, for IDEs")
  void sources() throws IOException {
    try (var jar = new JarFile(artifact("library", "-sources"))) {
      assertThat(jar.stream().map(JarEntry::getName))
          .contains("io/pekkoraft/javadsl/RaftGroup.java", "io/pekkoraft/testkit/Simulation.java");
    }
  }

  @Test
  @DisplayName("neither the library's artifact nor the executable jar has the test kit")
  void testKitIsSeparate() throws IOException {
    for (var file : List.of(library(), JAR.toFile())) {
      try (var jar = new JarFile(file)) {
        assertThat(jar.stream().map(JarEntry::getName))
            .doesNotContain("simulation.conf")
            .noneMatch(name -> name.startsWith("io/pekkoraft/testkit"));
      }
    }
  }

  /**
   * Starts a program whose class path has the libraries' jars, but none of the optional
   * dependencies.
   */
  private DemoProcess startApplication(Class<?> program, String... settings) {
    var optional =
        Pattern.compile(
            "pekko-(cluster|coordination|distributed-data|http|management|parsing|pki|remote)"
                + "|pekko-(persistence-|projection|stream-typed|.*testkit)|agrona|asn-one|jdk18on"
                + "|pcollections|micrometer|netty|prometheus|picocli|rocksdb|slick|h2-");
    var libraries =
        Stream.of(library(), artifact("cluster", ""), artifact("journal", "")).map(File::getPath);
    var dependencies =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(element -> !Repository.isModule(element))
            .filter(element -> !optional.matcher(new File(element).getName()).find());
    var classPath =
        Stream.concat(
                Stream.concat(Stream.of("library/target/test-classes"), libraries), dependencies)
            .collect(Collectors.joining(File.pathSeparator));
    var options = new ArrayList<>(List.of(settings));
    options.add("-Dpekko-raft.data-dir=" + data);
    return DemoProcess.ofProgram(program, classPath, options.toArray(String[]::new));
  }

  @Test
  @DisplayName("the guide's counter example needs none of the optional dependencies")
  void counter() {
    try (var counter = startApplication(Counter.class)) {
      counter.awaitLine(Pattern.compile("The sum is 42"));
      assertThat(counter.awaitExit()).isZero();
    }
  }

  static final class EntityApplication {
    public static void main(String[] arguments) {
      var system = ActorSystem.create(Behaviors.empty(), "entities");

      RaftStore.get(system).ready();
    }
  }

  @Test
  @DisplayName("if a dependency for metrics is missing, the error names it")
  void missingDependencies() {

    var metrics = "-Dpekko-raft.monitoring.metrics=micrometer";
    try (var withMetrics = startApplication(Counter.class, metrics)) {
      withMetrics.awaitLine(Pattern.compile("Metrics need io.micrometer:micrometer-core"));
    }
  }

  @Test
  @DisplayName("if only RocksDB is missing, the error names it")
  void missingRocksDb() {
    var classPath =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(element -> !element.contains("rocksdbjni"))
            .collect(Collectors.joining(File.pathSeparator));
    try (var entities =
        DemoProcess.ofProgram(
            EntityApplication.class, classPath, "-Dpekko-raft.data-dir=" + data)) {
      entities.awaitLine(Pattern.compile("The journal of Pekko Raft needs RocksDB"));
    }
  }
}
