package io.pekkoraft.internal.store.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PluginSectionsTest {
  /** A semicolon begins a line, and {@code <journal>} copies that section. */
  private static Config config(String settings) {
    return ConfigFactory.parseString(
            settings.replace(';', '\n').replace("<", "${pekko-raft.persistence.").replace('>', '}'))
        .withFallback(ConfigFactory.parseResources("pekko-raft-persistence.conf"))
        .resolve();
  }

  @ParameterizedTest
  @DisplayName("a section whose namespace is missing, inherited or contradictory is refused")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          b.j = <journal>                                              | Set b.j.namespace
          b = <snapshot-store>                                         | Set b.namespace
          b = <state>                                                  | Set b.namespace
          b = <query>                                                  | Set b.write-plugin
          b = <journal> { namespace = b }; c = ${b} { other = 1 }      | b and c take their namespace
          b = <journal> { namespace = "b:" }                           | A namespace must have
          q = <query> { write-plugin = absent }                        | is not a replicated journal
          q = <query> { write-plugin = q }                             | is not a replicated journal
          pekko-raft.persistence.journal.namespace = b                 | in a copy
          b = <journal> { namespace = b }; q = <query> { write-plugin = b }; r = ${q}      | q and r take
          b = <journal> { namespace = b }; q = <query> { write-plugin = b, namespace = c } | differs
          """)
  void refused(String settings, String reason) {
    assertThatThrownBy(() -> new PluginSections(config(settings))).hasMessageContaining(reason);
  }

  @Test
  @DisplayName("sections share a namespace if each says so")
  void shared() {
    var config =
        config(
            "b = <journal> { namespace = b }; c = ${b} { namespace = b }; d = ${b} { namespace ="
                + " \"\" }");
    var sections = new PluginSections(config);

    assertThat(
            Stream.of("b", "c", "d")
                .map(path -> sections.namespaceOf(path, config.getConfig(path)).name()))
        .containsExactly("b", "b", "");
  }

  @Test
  @DisplayName("an entry to skip is refused at the start unless it has an id and a number")
  void malformedSkip() {
    var config = config("pekko-raft.persistence.query.skip-unreadable = [\"Cart|1\"]");

    assertThatThrownBy(() -> new PluginSections(config))
        .hasMessageContainingAll("query.skip-unreadable", "Cart|1#10");
  }
}
