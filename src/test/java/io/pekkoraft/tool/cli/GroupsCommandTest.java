package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupsCommandTest {

  private static String names(int count) {
    return IntStream.range(0, count).mapToObj(it -> "\"events-" + it + "\"").toList().toString();
  }

  private static String placement(int version, int groups, String more) {
    return """
    {"version": %d, "dataDirs": [], "moves": [], "withoutQuorum": [],
     "layout": {"groups": %s, "pinned": true, %s}}
    """
        .formatted(version, names(groups), more);
  }

  private static String copying(int version, int from, int to) {
    var regrouping =
        """
        "regrouping": {"oldGroups": %s, "newGroups": %s, "phase": "copying", "percent": 40}
        """;
    return placement(version, from, regrouping.formatted(names(from), names(to)));
  }

  private static String ended(int version, int groups, String how) {
    return placement(version, groups, "\"lastEnd\": \"" + how + "\"");
  }

  private static Shell.Outcome toFourGroups(String... responses) throws IOException {
    try (var server = StubServer.start(() -> 200, List.of(responses).iterator()::next)) {
      return Shell.run("ctl", "-e", server.endpoint(), "groups", "4");
    }
  }

  @Test
  @DisplayName("groups waits for the end, although a node answers with an outdated placement")
  void outdatedAnswer() throws IOException {
    var outcome = toFourGroups(copying(5, 1, 4), ended(4, 1, "cancelled"), ended(9, 4, "finished"));

    assertThat(outcome.exits(ExitCode.OK).out()).startsWith("The store has 4 event groups");
    assertThat(outcome.err()).containsOnlyOnce("copying: 40 %");
  }

  @Test
  @DisplayName("groups fails with the reason if the regrouping is cancelled")
  void cancelled() throws IOException {
    var outcome = toFourGroups(copying(5, 1, 4), ended(6, 1, "out-of-space"));

    assertThat(outcome.exits(ExitCode.FAILED).err())
        .contains("a disk was nearly full", "has 1 event group,");
  }

  @Test
  @DisplayName("groups tells finished from cancelled although the next regrouping has begun")
  void nextHasBegun() throws IOException {
    toFourGroups(copying(5, 1, 4), copying(9, 4, 2)).exits(ExitCode.OK);
    toFourGroups(copying(5, 1, 4), copying(9, 1, 2)).exits(ExitCode.FAILED);
  }

  @Test
  @DisplayName("groups follows the progress on the next endpoint when the first is gone")
  void nextEndpoint() throws IOException {
    try (var dying = StubServer.start(List.of(200).iterator()::next, copying(5, 1, 4));
        var other = StubServer.start(() -> 200, ended(9, 4, "finished"))) {
      Shell.run("ctl", "-e", dying.endpoint() + "," + other.endpoint(), "groups", "4")
          .exits(ExitCode.OK);
    }
  }

  @Test
  @DisplayName("groups prints the reason for a refusal, and sends no request that is malformed")
  void refused() throws IOException {
    var refusal = "{\"status\": STATUS, \"detail\": \"n2 lacks the room.\"}";
    try (var server = StubServer.start(() -> 422, refusal)) {
      var groups = new String[] {"ctl", "-e", server.endpoint(), "groups"};

      assertThat(Shell.run(groups, "4").exits(ExitCode.FAILED).err())
          .contains("n2 lacks the room.");
      Shell.run(groups, "four").exits(ExitCode.USAGE);
      Shell.run(groups, "4", "--cancel").exits(ExitCode.USAGE);
    }
  }
}
