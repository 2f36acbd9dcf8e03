package io.pekkoraft.guide;

import static io.pekkoraft.UserPages.codeBlocks;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.Repository;
import io.pekkoraft.UserPages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the code in the pages for users matches the samples and the tested examples. */
@FullTier
class ExcerptsTest {
  private static final String SOURCES = "src/test/java/io/pekkoraft/guide";

  private static List<Path> files(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  static Stream<Path> pages() throws IOException {
    // HowItWorksTest, EvolutionTest and ReadmeTest check the examples of these pages.
    var checkedElsewhere =
        List.of(
            Path.of("docs/raft/how-it-works.md"),
            Path.of("docs/journal/stored-data.md"),
            Path.of("docs/raft/versions.md"),
            Path.of("docs/journal/README.md"));
    return UserPages.all().stream().filter(page -> !checkedElsewhere.contains(page));
  }

  private static String withoutWhitespace(String code) {
    return code.replaceAll("\\s+", "");
  }

  @ParameterizedTest
  @MethodSource("pages")
  @DisplayName(
      "every Java block of a page is an excerpt from the sample or an example in this package")
  void javaCode(Path page) throws IOException {
    var examples = new StringBuilder();
    for (var sample : files(Path.of("samples/src/main/java"))) {
      for (var file : files(sample)) {
        examples.append(withoutWhitespace(Files.readString(file)));
      }
    }
    for (var file : Repository.sources(SOURCES)) {
      examples.append(withoutWhitespace(Files.readString(file)));
    }
    assertThat(codeBlocks(page, "java"))
        .allSatisfy(block ->
            assertThat(examples).containsSubsequence(withoutWhitespace(block).split("//\\.{3}")));
  }

  @ParameterizedTest
  @CsvSource({
    "raft/getting-started.md, Counter.java",
    "raft/getting-started.md, CounterNode.java",
    "raft/state-machines.md, Accounts.java",
    "raft/testing.md, CounterProbeTest.java",
    "journal/views.md, Balances.java"
  })
  @DisplayName("a file that the reader is to copy is printed in full, with its imports")
  void wholeFiles(String page, String file) throws IOException {
    var source =
        Files.readString(
            Repository.sources(SOURCES).stream()
                .filter(it -> it.endsWith(file))
                .findFirst()
                .orElseThrow());
    assertThat(String.join("", codeBlocks(Path.of("docs", page), "java")))
        .containsIgnoringWhitespaces(source.substring(source.indexOf("import ")));
  }

  @ParameterizedTest
  @CsvSource({
    "docs/journal/README.md, 1, application.conf",
    "docs/raft/on-the-cluster.md, 0, scheduler.conf"
  })
  @DisplayName("the documented settings of a node are those that a sample runs with")
  void nodeSettings(Path page, int block, String sampleFile) throws IOException {
    var node = ConfigFactory.parseMap(Map.of("NODE", 1));
    var documented = codeBlocks(page, "hocon").get(block);
    var sample = Path.of("samples", "src", "main", "resources", sampleFile);
    assertThat(
            ConfigFactory.parseString(Files.readString(sample))
                .withFallback(node)
                .resolve()
                .entrySet())
        .containsAll(ConfigFactory.parseString(documented).withFallback(node).resolve().entrySet());
  }
}
