package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueType;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.core.common.files.IgnoredIncludes;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.japi.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the library's configuration includes work with the various ways in which applications
 * load their settings, for example from a named block of a larger file.
 */
@FullTier
class ConfigLayoutsTest {
  private static final String SETTINGS =
      """
      include classpath("pekko-raft")
      include classpath("pekko-raft-test")
      """;

  private static final Path BARE_FILE = Path.of("node-" + UUID.randomUUID() + ".conf");

  @TempDir private static Path resources;
  @AutoClose private static URLClassLoader loader;

  private enum Layout {
    NAMED_BLOCK(text -> inBlock(text).getConfig("shop")),
    LIFTED_BLOCK(text -> inBlock(text).getConfig("shop").withFallback(inBlock(text))),
    RESOLVED_FIRST(text ->
        ConfigFactory.parseString(text).resolve().withFallback(ConfigFactory.defaultReference())),
    BARE_FILE_NAME(text ->
        ConfigFactory.load(ConfigFactory.parseFile(Files.writeString(BARE_FILE, text).toFile()))),
    RESOURCE_IN_DIRECTORY(Layout::inDirectory);

    private final Function<String, Config> load;

    Layout(Function<String, Config> load) {
      this.load = load;
    }

    private static Config inDirectory(String text) throws IOException {
      Files.writeString(
          Files.createDirectories(resources.resolve("prod")).resolve("node.conf"), text);
      return ConfigFactory.load(ConfigFactory.parseResources(loader, "prod/node.conf"));
    }

    private static Config inBlock(String text) {
      return ConfigFactory.load(ConfigFactory.parseString("shop {\n" + text + "}"));
    }
  }

  @BeforeAll
  static void extendClassPath() throws IOException {
    Files.writeString(resources.resolve("base.conf"), SETTINGS);
    loader = new URLClassLoader(new URL[] {resources.toUri().toURL()});
  }

  @AfterEach
  void deleteFile() throws IOException {
    Files.deleteIfExists(BARE_FILE);
  }

  private static ActorSystem<Void> start(Layout layout, String settings) throws Exception {
    var port =
        "\npekko.remote.artery.canonical { hostname = 127.0.0.1, port = "
            + FreePorts.next()
            + " }\n";
    var config = layout.load.apply(settings + port);
    return ActorSystem.create(
        Behaviors.empty(), "shop", BootstrapSetup.create(config).withClassloader(loader));
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("a cluster node stores events, and has Pekko's own extensions")
  void layouts(Layout layout) throws Exception {
    var system = start(layout, SETTINGS);
    try {
      assertThat(await(Notebook.write(system, "Note|1", "a", "b"))).isEqualTo("ab");
      for (var list : List.of("pekko.library-extensions", "pekko.actor.typed.library-extensions")) {
        assertThat(system.settings().config().getStringList(list))
            .containsAll(ConfigFactory.defaultReference().getStringList(list));
      }
    } finally {
      PersistenceSystems.stop(system);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pekko-raft", "pekko-raft-tls"})
  @DisplayName("an include sets no list of Pekko's, which it could replace")
  void noLists(String name) {
    var settings = ConfigFactory.parseResources(name + ".conf").resolve();

    assertThat(settings.withoutPath("pekko-raft").entrySet())
        .isNotEmpty()
        .noneMatch(it -> it.getValue().valueType() == ConfigValueType.LIST);
  }

  @ParameterizedTest
  @EnumSource(names = {"BARE_FILE_NAME", "RESOURCE_IN_DIRECTORY"})
  @DisplayName("an include that Typesafe Config has ignored stops the start")
  void ignoredInclude(Layout layout) {
    assertThatThrownBy(() -> start(layout, "include \"pekko-raft\""))
        .hasMessageContaining("Write include classpath(\"pekko-raft\")");
    assertThatThrownBy(() -> start(layout, "include \"base.conf\""))
        .hasMessageContaining("Write include classpath(\"base\")");
    assertThatThrownBy(() -> start(layout, SETTINGS + "include \"pekko-raft-tls\""))
        .hasMessageContaining("Write include classpath(\"pekko-raft-tls\")");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pekko-raft-persistence", "pekko-raft-cluster"})
  @DisplayName("an ignored include does no harm if another line has loaded its file")
  void ignoredButLoaded(String name) throws Exception {
    var config = Layout.BARE_FILE_NAME.load.apply(SETTINGS + "include \"" + name + "\"");

    assertThatCode(() -> IgnoredIncludes.refuse(config, loader)).doesNotThrowAnyException();
  }

  @Test
  @DisplayName("a tenant's section in a lifted block is not taken for a second tenant")
  void liftedTenant() {
    var settings =
        """
        include classpath("pekko-raft-persistence")
        include classpath("pekko-raft-test")
        shop.b.journal = ${pekko-raft.persistence.journal} { namespace = b }
        """;
    var all = ConfigFactory.load(ConfigFactory.parseString(settings));

    PersistenceSystems.stop(
        ActorSystem.create(Behaviors.empty(), "shop", all.getConfig("shop").withFallback(all)));
  }

  @ParameterizedTest
  @CsvSource({
    "pekko, org.apache.pekko.persistence.Persistence$",
    "pekko.actor.typed, org.apache.pekko.cluster.typed.Cluster$"
  })
  @DisplayName("a replaced list of library extensions stops the start, and the advice works")
  void replacedList(String section, String extension) throws Exception {
    var own = "extensions += \"" + extension + "\"";
    assertThatThrownBy(() -> start(Layout.NAMED_BLOCK, SETTINGS + section + ".library-" + own))
        .hasStackTraceContaining("Move your own extensions to " + section + ".extensions");

    PersistenceSystems.stop(start(Layout.NAMED_BLOCK, SETTINGS + section + "." + own));
  }
}
