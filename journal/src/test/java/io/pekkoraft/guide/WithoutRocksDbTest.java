package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.IsolatedClassPath;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.UserPages;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.lock.Locks;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import javax.tools.ToolProvider;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDB;

/**
 * Tests the behavior that docs/reference/dependencies.md promises to an application whose RocksDB
 * library is missing, too old, or built for another platform.
 */
@FullTier
class WithoutRocksDbTest {
  @TempDir private Path directory;

  @Test
  @DisplayName("plain groups on two nodes grant a lock, take snapshots, and survive a restart")
  void plainGroups() throws Exception {
    assertThat(runWithoutRocksDb(PlainGroups.class, directory.toString()))
        .isEqualTo("The sum is 42");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pekko-raft", "pekko-raft-persistence"})
  @DisplayName("with an include for the journal, the start fails early, and shows the lines to add")
  void journal(String include) throws IOException {
    var documented = UserPages.codeBlocks(Path.of("docs/reference/dependencies.md"), "xml").get(1);

    assertThatThrownBy(() -> startWith(include, List.of()))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll(documented.indent(2), "libraryDependencies", "implementation(");
    assertThat(Path.of("journal/pom.xml"))
        .content()
        .containsIgnoringWhitespaces(
            documented.replaceAll(
                "(?s).*<version>(.*)</version>.*",
                "<artifactId>rocksdbjni</artifactId><version>$1<"));
    assertThat(data()).doesNotExist();
  }

  @Test
  @DisplayName("with an older RocksDB, the start fails early, and names both versions")
  void olderVersion() throws IOException {
    var jar = stubOfRocksDb("11.1.2");

    assertThatThrownBy(() -> startWith("pekko-raft", List.of(jar)))
        .hasMessageContainingAll("has RocksDB 11.1.2", "<version>11.14.0</version>");
    assertThat(data()).doesNotExist();
  }

  @Test
  @DisplayName("with the jar of RocksDB for another platform, the start fails early, and says so")
  void otherPlatform() throws Exception {
    var jar = rocksDbWithoutNativeLibraries();

    assertThatThrownBy(() -> startWith("pekko-raft", List.of(jar)))
        .hasMessageContainingAll("no native library for this platform", "classifier");
    assertThat(data()).doesNotExist();
  }

  /** Compiles the few methods of RocksDB that a node calls before it knows the version. */
  private File stubOfRocksDb(String version) throws IOException {
    var classes = Files.createDirectory(directory.resolve("classes"));
    var rocksDb =
        Files.writeString(
            directory.resolve("RocksDB.java"),
            """
            package org.rocksdb;
            public class RocksDB {
              public static class Version { public String toString() { return "%s"; } }
              public static Version rocksdbVersion() { return new Version(); }
              public static void loadLibrary() {}
            }
            """
                .formatted(version));
    var loader =
        Files.writeString(
            directory.resolve("NativeLibraryLoader.java"),
            """
            package org.rocksdb;
            public class NativeLibraryLoader {
              public static NativeLibraryLoader getInstance() { return new NativeLibraryLoader(); }
              public void loadLibrary(String directory) {}
            }
            """);
    String[] arguments = {"-d", classes.toString(), rocksDb.toString(), loader.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    return classes.toFile();
  }

  private File rocksDbWithoutNativeLibraries() throws Exception {
    var original = RocksDB.class.getProtectionDomain().getCodeSource().getLocation().toURI();
    var copy = directory.resolve("copy.jar").toFile();
    try (var source = new JarFile(new File(original));
        var target = new JarOutputStream(new FileOutputStream(copy))) {
      for (var entry : source.stream().filter(it -> it.getName().endsWith(".class")).toList()) {
        target.putNextEntry(new JarEntry(entry.getName()));
        source.getInputStream(entry).transferTo(target);
      }
    }
    return copy;
  }

  private Path data() {
    return directory.resolve("data");
  }

  private void startWith(String include, List<File> jars) throws Exception {
    IsolatedClassPath.run(
        StartWithInclude.class,
        jar -> !jar.startsWith("rocksdbjni"),
        jars,
        include,
        data().toString());
  }

  private static String runWithoutRocksDb(
      Class<? extends Callable<String>> program, String argument) throws Exception {
    return IsolatedClassPath.run(
        program, jar -> !jar.startsWith("rocksdbjni"), List.of(), argument);
  }

  public record StartWithInclude(String include, String data) implements Callable<String> {
    @Override
    public String call() throws Exception {
      var config =
          ConfigFactory.parseString(
              """
              include "%s"
              pekko-raft.data-dir = "%s"
              pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
              pekko.cluster.seed-nodes = [%s]
              pekko.logger-startup-timeout = 60s
              """
                  .formatted(
                      include,
                      data,
                      include.equals("pekko-raft") ? "\"pekko://app@127.0.0.1:1\"" : ""));
      // ConfigFactory.load would let the build's system property override the data directory.
      var system =
          ActorSystem.create(
              "app", config.withFallback(ConfigFactory.defaultReference()).resolve());
      system.terminate();
      await(system.getWhenTerminated());
      return "started";
    }
  }

  public record PlainGroups(String directory) implements Callable<String> {
    private static final List<String> IDS = List.of("p1", "p2");

    @Override
    public String call() throws Exception {
      assertThatThrownBy(() -> Class.forName("org.rocksdb.RocksDB"))
          .isInstanceOf(ClassNotFoundException.class);
      var settings =
          """
          include classpath("long-timeouts.conf")
          pekko-raft.wal.journal-plugin-id = auto
          pekko-raft.data-dir = "%s/"${pekko.remote.artery.canonical.port}
          """;
      try (var nodes = new ConnectedNodes(settings.formatted(directory), "p1", "p2")) {
        var locks = Locks.start(nodes.system("p1"), spawn(nodes, "locks", Locks::stateMachine));
        await(await(locks.acquire("invoices")).release());

        var sum = spawn(nodes, "sum", SumMachine::new);
        await(sum.propose(new SumMachine.Add(40)));
        var leader = awaitValue(() -> await(sum.admin().leader()), Optional::isPresent).get().id();
        await(sum.admin().takeSnapshot(leader, Duration.ofSeconds(60)));
        await(sum.propose(new SumMachine.Add(2)));

        for (var id : IDS) {
          nodes.stop(id);
        }
        for (var id : IDS) {
          nodes.start(PeerId.of(id), nodes.address(id).getPort().orElseThrow());
        }
        var restarted = spawn(nodes, "sum", SumMachine::new);
        return "The sum is " + await(restarted.read(new SumMachine.Get()));
      }
    }

    /** Starts a peer on each node, and returns the group of the first when it has a leader. */
    private static RaftGroup spawn(
        ConnectedNodes nodes, String name, Supplier<? extends StateMachine<?>> machine)
        throws Exception {
      var groups = new ArrayList<RaftGroup>();
      for (var id : IDS) {
        var system = nodes.system(id);
        var settings = RaftSettings.create(system);
        groups.add(
            RaftGroup.spawn(system, name, PeerId.of(id), nodes.addresses(), machine, settings));
      }
      var first = groups.get(0);
      awaitUntil(() -> await(first.admin().leader()).isPresent());
      return first;
    }
  }
}
