package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.OptionalModule;
import io.pekkoraft.internal.node.RejoinExtension;
import io.pekkoraft.internal.node.SettingsExtension;
import io.pekkoraft.javadsl.RaftSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the configuration files of the modules fit together. */
@FullTier
class ModuleSettingsTest {
  private static final List<String> MODULES = List.of(".", "cluster", "journal");
  private static final String EXTENSIONS = "pekko.library-extensions";
  private static final String SETTINGS = SettingsExtension.class.getName();
  private static final String REJOIN = RejoinExtension.class.getName();

  private static Path resources(String module) {
    return Path.of(module, "src/main/resources");
  }

  private static String reference(String module) throws IOException {
    return Files.readString(resources(module).resolve("reference.conf"));
  }

  @ParameterizedTest
  @ValueSource(strings = {".", "cluster", "journal"})
  @DisplayName("the files of a module name only classes of that module and of lower modules")
  void namesNoHigherClass(String module) throws IOException {
    var text = new StringBuilder();
    try (var files = Files.list(resources(module))) {
      for (var file : files.filter(it -> it.toString().endsWith(".conf")).toList()) {
        text.append(Files.readString(file));
      }
    }
    var allowed = MODULES.subList(0, MODULES.indexOf(module) + 1);

    assertThat(Pattern.compile("io[.]pekkoraft[.][a-z.]*[A-Z]\\w+").matcher(text).results())
        .map(name -> name.group().replace('.', '/') + ".java")
        .isNotEmpty()
        .allMatch(source ->
            allowed.stream().anyMatch(it -> Files.exists(Path.of(it, "src/main/java", source))));
  }

  @ParameterizedTest
  @CsvSource({"cluster, CLUSTER", "journal, JOURNAL"})
  @DisplayName("the core knows to which module each setting of a higher module belongs")
  void sections(String directory, OptionalModule module) throws IOException {
    var settings = ConfigFactory.parseString(reference(directory)).getConfig("pekko-raft");

    assertThat(settings.entrySet())
        .map(Map.Entry::getKey)
        .filteredOn(key -> !key.contains("-dispatcher."))
        .isNotEmpty()
        .allMatch(module::owns);
  }

  @Test
  @DisplayName(
      "the checks precede all other extensions in any order of the jars, also in a fat jar")
  void orderOfExtensions() throws IOException {
    var files = new ArrayList<>(List.of(EXTENSIONS + " += other\n"));
    for (var module : MODULES) {
      files.add(reference(module));
    }

    assertThat(orders(files))
        .hasSize(24)
        .flatMap(order ->
            List.of(
                order.stream().map(ConfigFactory::parseString).reduce(Config::withFallback).get(),
                ConfigFactory.parseString(String.join("", order))))
        .map(config -> config.resolve().getStringList(EXTENSIONS))
        .allSatisfy(list -> {
          assertThat(list).hasSize(4).contains("other");
          assertThat(list.subList(0, 2)).containsExactlyInAnyOrder(SETTINGS, REJOIN);
        });
  }

  private static Stream<List<String>> orders(List<String> items) {
    if (items.isEmpty()) {
      return Stream.of(List.of());
    }
    return items.stream()
        .flatMap(first ->
            orders(items.stream().filter(it -> !it.equals(first)).toList())
                .map(rest -> Stream.concat(Stream.of(first), rest.stream()).toList()));
  }

  @Test
  @DisplayName("the cluster's extension has the settings checked before it does anything")
  void clusterExtensionFirst() {
    var config =
        ConfigFactory.parseMap(Map.of(EXTENSIONS, List.of(REJOIN), "pekko-raft.unknown", 1));

    assertThatThrownBy(() -> ActorSystem.create(Behaviors.empty(), "refused", config).terminate())
        .hasMessageContaining("[pekko-raft.unknown]");
  }

  @ParameterizedTest
  @DisplayName("the keys of the includes and of the journal's plugins are known")
  @ValueSource(
      strings = {
        "include \"pekko-raft\"",
        "include \"pekko-raft-test\"",
        "pekko-raft.persistence.query.replay-dispatcher = own-dispatcher",
        "pekko-raft.persistence.journal.event-adapters.own = com.example.Adapter"
      })
  void knownKeys(String text) {
    var config = ConfigFactory.load(ConfigFactory.parseString(text));

    assertThatCode(() -> UnknownSettingsCheck.refuse(config)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({"placement.replicas, 5", "archive.machine-interval, 10s"})
  @DisplayName("one group can't override a setting of the cluster or the journal")
  void settingOfNode(String key, String value) {
    var kit = ActorTestKit.create();
    try {
      var overrides = ConfigFactory.parseString(key + " = " + value);

      assertThatThrownBy(() -> RaftSettings.create(kit.system(), overrides))
          .hasMessageContainingAll(key, "application.conf");
    } finally {
      kit.shutdownTestKit();
    }
  }

  @ParameterizedTest
  @DisplayName("a node with an unknown setting does not start, and creates no file")
  @ValueSource(strings = {"pekko-raft-persistence.conf", "pekko-raft.conf"})
  void refusesTheStart(String resource, @TempDir Path directory) {
    var settings =
        Map.of(
            "pekko-raft.event-store.zone", "a",
            "pekko-raft.data-dir", directory + "/data",
            "pekko.remote.artery.canonical.hostname", "127.0.0.1",
            "pekko.remote.artery.canonical.port", "0");
    var config =
        ConfigFactory.load(
            ConfigFactory.parseMap(settings).withFallback(ConfigFactory.parseResources(resource)));

    assertThatThrownBy(() -> ActorSystem.create(Behaviors.empty(), "refused", config).terminate())
        .hasMessageContaining("[pekko-raft.event-store.zone]")
        .hasMessageNotContaining("dependencies");
    assertThat(directory).isEmptyDirectory();
  }
}
