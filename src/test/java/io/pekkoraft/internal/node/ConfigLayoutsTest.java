package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueType;
import io.pekkoraft.FreePorts;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.common.files.IgnoredIncludes;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The ways in which applications load their settings. */
class ConfigLayoutsTest {
  private static final String SETTINGS =
      """
      include "pekko-raft-cluster"
      include "pekko-raft-persistence"
      include "pekko-raft-downing"
      include "pekko-raft-test"
      """;

  private enum Layout {
    NAMED_BLOCK(text -> inBlock(text).getConfig("shop")),
    LIFTED_BLOCK(text -> inBlock(text).getConfig("shop").withFallback(inBlock(text))),
    RESOLVED_FIRST(
        text ->
            ConfigFactory.parseString(text)
                .resolve()
                .withFallback(ConfigFactory.defaultReference()));

    private final Function<String, Config> load;

    Layout(Function<String, Config> load) {
      this.load = load;
    }

    private static Config inBlock(String text) {
      return ConfigFactory.load(ConfigFactory.parseString("shop {\n" + text + "}"));
    }
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("a cluster node stores events, and has Pekko's own extensions")
  void layouts(Layout layout) throws Exception {
    var port = "pekko.remote.artery.canonical.port = " + FreePorts.next() + "\n";
    var system = ActorSystem.create(Behaviors.empty(), "shop", layout.load.apply(SETTINGS + port));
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
  @ValueSource(strings = {"cluster", "downing", "many-groups", "node", "persistence", "tls"})
  @DisplayName("an include sets no list, which could replace one of Pekko's")
  void noLists(String name) {
    var settings = ConfigFactory.parseResources("pekko-raft-" + name + ".conf").resolve();

    assertThat(settings.entrySet())
        .isNotEmpty()
        .noneMatch(it -> it.getValue().valueType() == ConfigValueType.LIST);
  }

  @Test
  @DisplayName(
      "the ignored includes of a file without a directory stop the start; the advice works")
  void bareFileName() throws Exception {
    var file = Files.createTempFile(Path.of(""), "node", ".conf").getFileName();
    try {
      Files.writeString(file, SETTINGS + "pekko.loglevel = INFO");
      var ignored = ConfigFactory.load(ConfigFactory.parseFile(file.toFile()));
      assertThatThrownBy(() -> ActorSystem.create(Behaviors.empty(), "shop", ignored))
          .hasMessageContainingAll("./" + file, "include classpath(\"pekko-raft-cluster\")");

      requireIncludes(new File("./" + file));
      Files.writeString(
          file, SETTINGS.replaceAll("\".*\"", "classpath($0)") + "pekko.loglevel = INFO");
      requireIncludes(file.toFile());
    } finally {
      Files.delete(file);
    }
  }

  private static void requireIncludes(File file) {
    var config = ConfigFactory.load(ConfigFactory.parseFile(file));
    IgnoredIncludes.refuse(config);
    assertThat(
            List.of(
                Includes.hasCluster(config),
                Includes.hasPersistence(config),
                Includes.hasDowning(config)))
        .containsOnly(true);
    assertThat(config.getBoolean("pekko-raft.node.enabled"))
        .as("an include's own include")
        .isTrue();
  }
}
