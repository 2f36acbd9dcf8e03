package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigUtil;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.Persistence;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the library affects the actor system and the Pekko settings of an application only in
 * the ways that the documentation describes.
 */
@FullTier
class GuestTest {
  /** The page that lists the settings of Pekko that the library changes. */
  private static final Path PAGE = Path.of("docs/reference/configuration.md");

  private static final List<Path> RESOURCES =
      Stream.of("", "cluster", "journal").map(it -> Path.of(it, "src/main/resources")).toList();
  private static final Predicate<String> HAS_OUR_NAME =
      Pattern.compile("pekko-raft|io[.]pekkoraft[.]").asPredicate();

  /** The defaults of Pekko and of the other libraries on the class path, not yet resolved. */
  private static Config defaultsOfOthers() throws IOException {
    // Pekko HTTP defines this value in a resource that parseURL does not find.
    var defaults = ConfigFactory.defaultReference().withOnlyPath("pekko.http.version");
    for (URL file :
        Collections.list(GuestTest.class.getClassLoader().getResources("reference.conf"))) {
      var config = ConfigFactory.parseURL(file);
      if (!config.root().containsKey("pekko-raft")) {
        defaults = defaults.withFallback(config);
      }
    }
    return defaults;
  }

  private static Config parse(Path file) {
    return ConfigFactory.parseFile(file.toFile());
  }

  /** The defaults of all modules, not yet resolved. */
  private static Config ownDefaults() {
    return RESOURCES.stream()
        .map(directory -> parse(directory.resolve("reference.conf")))
        .reduce(ConfigFactory.empty(), Config::withFallback);
  }

  /** The entries outside the section pekko-raft that the modules add to the defaults, or change. */
  private static List<String> changedIn(Config others) {
    var before = others.resolve();
    return ownDefaults()
        .withFallback(others)
        .resolve()
        .withoutPath("pekko-raft")
        .entrySet()
        .stream()
        .filter(it ->
            !before.hasPath(it.getKey()) || !before.getValue(it.getKey()).equals(it.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  @Test
  @DisplayName("reference.conf only adds entries under the library's names, and extends lists")
  void referenceOnlyAdds() throws IOException {
    var others = defaultsOfOthers();
    var before = others.resolve();
    var after = ownDefaults().withFallback(others).resolve();

    var changed = changedIn(others);

    assertThat(changed).contains("pekko.library-extensions", "pekko.actor.serializers.pekko-raft");
    for (var key : changed) {
      if (after.getValue(key) instanceof ConfigList && before.hasPath(key)) {
        var items = new ArrayList<>(after.getStringList(key));
        items.removeIf(HAS_OUR_NAME);
        assertThat(items).as(key).isEqualTo(before.getStringList(key));
      } else {
        assertThat(before.hasPath(key)).as("%s has a default", key).isFalse();
        assertThat(key).matches(HAS_OUR_NAME, "contains the library's name");
      }
    }
  }

  @Test
  @DisplayName("an application that does not use the library gets no actor, thread or file from it")
  void unused(@TempDir Path directory) throws Exception {
    var config =
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.resolve("data").toString()))
            .withFallback(ConfigFactory.defaultReference());
    var system = ActorSystem.create(Behaviors.empty(), "unused", config);
    try {
      var permitter = (ActorRefWithCell) Persistence.get(system).recoveryPermitter();
      system.eventStream();

      assertThat(permitter.underlying().props().mailbox()).doesNotContain("raft");
      assertThat(permitter.underlying().props().dispatcher()).doesNotContain("raft");
      assertThat(((ExtendedActorSystem) system.classicSystem()).printTree())
          .contains("eventstream")
          .doesNotContainIgnoringCase("raft");
      assertThat(Thread.getAllStackTraces().keySet())
          .map(Thread::getName)
          .noneMatch(name -> name.startsWith("unused-") && name.contains("raft"));
      assertThat(directory).isEmptyDirectory();
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
  }

  @Test
  @DisplayName("one page names each setting of Pekko that reference.conf or an include sets")
  void documented() throws IOException {
    var named =
        Pattern.compile("`(pekko[.][^` ]+)`")
            .matcher(Files.readString(PAGE))
            .results()
            .map(it -> ConfigUtil.splitPath(it.group(1)))
            .toList();
    var keys = new ArrayList<>(changedIn(defaultsOfOthers()));
    for (var directory : RESOURCES) {
      try (Stream<Path> files = Files.list(directory)) {
        files
            .filter(file -> file.getFileName().toString().matches("pekko-raft.*[.]conf"))
            .flatMap(file -> parse(file).withoutPath("pekko-raft").entrySet().stream())
            .forEach(entry -> keys.add(entry.getKey()));
      }
    }
    assertThat(keys).contains("pekko.actor.provider");

    keys.removeIf(key -> key.startsWith("pekko-raft-"));
    keys.removeIf(key ->
        named.stream()
            .anyMatch(
                section -> Collections.indexOfSubList(ConfigUtil.splitPath(key), section) == 0));

    assertThat(keys).as("the settings that %s lacks", PAGE).isEmpty();
  }
}
