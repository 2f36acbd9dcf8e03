package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import io.pekkoraft.UserPages;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks that the library has a limited number of settings, and that each setting is documented.
 * The limit matters because a node does not start with an unknown key, so a released setting can
 * never be removed.
 *
 * <p>A setting is a key under {@code pekko-raft} in {@code reference.conf} or in one of the
 * library's include files. The map {@code leadership.priorities} counts as a single setting, and
 * the keys that match {@link #PLUMBING} do not count.
 */
class SettingsInventoryTest {
  private static final Pattern PLUMBING =
      Pattern.compile(
          String.join(
              "|",
              // The keys that Pekko defines for every dispatcher, persistence plugin and lease.
              "pekko-raft\\.([a-z-]*dispatcher|local-journal|lease)\\..+",
              "pekko-raft\\.persistence\\.[a-z-]+\\.(class|circuit-breaker|replay-filter|recovery-).*",
              // The marks by which a node recognizes its includes.
              "pekko-raft\\.(node\\.enabled|missing-module\\..+)"));

  private static List<String> settings() {
    var files = Stream.of("reference", "pekko-raft", "pekko-raft-tls", "pekko-raft-test");
    var all =
        files
            .map(name -> ConfigFactory.parseResources(name + ".conf"))
            .reduce(ConfigFactory.empty(), (first, second) -> first.withFallback(second))
            .resolve();
    return keys("pekko-raft", all.getObject("pekko-raft"))
        .filter(PLUMBING.asMatchPredicate().negate())
        .toList();
  }

  private static Stream<String> keys(String path, ConfigObject section) {
    return section.keySet().stream()
        .flatMap(name ->
            section.get(name) instanceof ConfigObject inner && !inner.isEmpty()
                ? keys(path + "." + name, inner)
                : Stream.of(path + "." + name));
  }

  @Test
  @DisplayName("the library has at most 71 settings")
  void few() {
    assertThat(settings())
        .contains("pekko-raft.leadership.priorities", "pekko-raft.persistence.timeout")
        .hasSizeLessThanOrEqualTo(71);
  }

  @Test
  @DisplayName("a page for users or operators gives the full name of each setting")
  void documented() throws IOException {
    var pages = new StringBuilder();
    for (var page : UserPages.all()) {
      pages.append(Files.readString(page));
    }
    var named =
        Pattern.compile("pekko-raft(\\.[a-z-]+)+").matcher(pages).results().map(it -> it.group());

    assertThat(settings()).isSubsetOf(named.toList());
  }
}
