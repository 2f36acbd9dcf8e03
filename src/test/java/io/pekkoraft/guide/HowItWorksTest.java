package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.UserPages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks that the classes, methods and tests to which docs/raft/how-it-works.md refers exist. */
class HowItWorksTest {
  private static final Path PAGE = Path.of("docs/raft/how-it-works.md");
  private static final Path TESTS = Path.of("src/test/java/io/pekkoraft");

  private static List<MatchResult> find(String regex, String text) {
    var matches = Pattern.compile(regex).matcher(text).results().toList();
    assertThat(matches).as("%s in %s", regex, text).isNotEmpty();
    return matches;
  }

  /** A cell has links to source files, each followed by the names of methods. */
  private static void assertMethodsExist(String cell) throws IOException {
    for (var link : find("\\(([^)]+\\.java)\\)([^\\[]*)", cell)) {
      var source = Files.readString(PAGE.resolveSibling(link.group(1)));
      for (var method : find("`(\\w+)`", link.group(2))) {
        assertThat(source)
            .withFailMessage("%s declares no method %s", link.group(1), method.group(1))
            .containsPattern("[\\w>] " + method.group(1) + "\\([^()]*\\)[\\w\\s]*\\{");
      }
    }
  }

  @Test
  @DisplayName("each rule of Figure 2 names a handler and a probe test that exist")
  void rules() throws IOException {
    for (var row : find("(?m)^\\| (?!rule ).*\\|(.*)\\|(.*)\\|$", Files.readString(PAGE))) {
      assertMethodsExist(row.group(1));
      assertMethodsExist(row.group(2));
    }
  }

  @Test
  @DisplayName("the printed probe test is an excerpt from RequestVoteTest")
  void printedTest() throws IOException {
    assertThat(Files.readString(TESTS.resolve("internal/core/raft/figure2/RequestVoteTest.java")))
        .containsIgnoringWhitespaces(UserPages.codeBlocks(PAGE, "java").get(0));
  }

  @Test
  @DisplayName("the command for each part of the lab suite names the class with that part")
  void labCommands() throws IOException {
    for (var command : find("-Dtest=(\\w+) +# (2[ABC])", Files.readString(PAGE))) {
      assertThat(TESTS.resolve("testkit/" + command.group(1) + ".java"))
          .content()
          .contains("Part " + command.group(2));
    }
  }
}
