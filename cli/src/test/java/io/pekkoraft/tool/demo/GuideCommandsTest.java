package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.LongRun;
import io.pekkoraft.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the shell commands of the documentation against a demo on a free port. Each command must
 * exit with 0. If a command has a comment that begins with an HTTP status, such as {@code # 409},
 * its response must have that status. Any other response must have status 200.
 */
@FullTier
class GuideCommandsTest {
  private static final String JAR_COMMAND = "java -jar target/pekko-raft.jar ";
  private static final Pattern SHELL_BLOCK = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);
  private static final Pattern STATUS_IN_COMMENT = Pattern.compile("# (\\d{3})\\b");
  private static final Pattern URL = Pattern.compile("http://127\\.0\\.0\\.1:(\\d+)");
  private static final String STATUS_PREFIX = "status ";

  @TempDir private Path data;

  /** The commands below a heading of a page, down to the next heading of the same level. */
  private static List<String> commands(String page, String heading) throws IOException {
    var text = Files.readString(Path.of("docs", page));
    var section = text.substring(text.indexOf("\n## " + heading) + 1);
    var end = section.indexOf("\n## ");
    var commands =
        SHELL_BLOCK
            .matcher(end < 0 ? section : section.substring(0, end))
            .results()
            .flatMap(block -> block.group(1).lines())
            .filter(line -> !line.isBlank())
            .toList();
    assertThat(commands).isNotEmpty();
    return commands;
  }

  /** Starts the {@code demo} command of a page with a free port and long timeouts. */
  private DemoProcess start(String command) {
    assertThat(command).startsWith(JAR_COMMAND + "demo");
    var arguments = new ArrayList<>(List.of(command.substring(JAR_COMMAND.length()).split(" ")));
    arguments.addAll(List.of("--port", "0", "--data", data.toString()));
    return DemoProcess.of(List.of(DemoProcess.LONG_TIMEOUTS), arguments);
  }

  private static int portOf(DemoProcess demo) {
    return Integer.parseInt(demo.awaitLine(URL).group(1));
  }

  /** Runs all commands in one shell, so that later ones see the variables of earlier ones. */
  private void runAndCheck(int port, List<String> commands) throws Exception {
    var script = new StringBuilder();
    for (var command : commands) {
      script.append("echo 'next command' >&2\n").append(command).append("\necho exit $? >&2\n");
    }
    var shell =
        new ProcessBuilder(
            "bash", "-c", shellFunctions() + script.toString().replace(":8080", ":" + port));
    shell.environment().put("PEKKO_RAFT_ENDPOINTS", "http://127.0.0.1:" + port);
    var output = data.resolve("output").toFile();
    var errors = data.resolve("errors").toFile();
    var process = shell.redirectOutput(output).redirectError(errors).start();
    assertThat(process.waitFor(5, TimeUnit.MINUTES)).as("the shell ends within 5 min").isTrue();

    var outcomes = Files.readString(errors.toPath()).split("next command\n");
    assertThat(outcomes).hasSize(commands.size() + 1);
    for (var i = 0; i < commands.size(); i++) {
      var outcome = outcomes[i + 1];
      var description = commands.get(i) + "\n" + outcome + Files.readString(output.toPath());
      assertThat(outcome).describedAs(description).endsWith("exit 0\n");
      var expected =
          STATUS_IN_COMMENT
              .matcher(commands.get(i))
              .results()
              .map(number -> number.group(1))
              .findFirst();
      if (expected.isPresent() || outcome.contains(STATUS_PREFIX)) {
        assertThat(outcome)
            .describedAs(description)
            .contains(STATUS_PREFIX + expected.orElse("200") + "\n");
      }
    }
  }

  /**
   * Redefines {@code curl} to print the HTTP status, and {@code java -jar} to run the classes under
   * test instead of the jar.
   */
  private static String shellFunctions() {
    var java =
        ChildJvm.command(DemoProcess.mainClass().toArray(String[]::new)).stream()
            .map(argument -> "'" + argument + "'")
            .collect(Collectors.joining(" "));
    return """
    curl() { command curl -sS --max-time 60 -w '%%{stderr}status %%{http_code}\\n' "$@"; }
    java() { shift 2; %s "$@"; }
    """
        .formatted(java);
  }

  private static void skipWithoutCurl() {
    Programs.require("curl", "curl");
  }

  @Test
  @DisplayName("the commands for the key-value demo succeed with the documented HTTP statuses")
  void keyValue() throws Exception {
    skipWithoutCurl();
    var commands = new ArrayList<>(commands("demos.md", "Key-value store"));
    try (var demo = start(commands.remove(0))) {
      // The first election may take long on a busy machine.
      demo.http().putWithRetries("/kv/warm-up", "x");
      commands.addAll(commands("raft/membership.md", "Change the members"));
      runAndCheck(portOf(demo), commands);
    }
  }

  @Test
  @DisplayName("the commands for the ticket office succeed with the documented HTTP statuses")
  @LongRun
  void ticketOffice() throws Exception {
    skipWithoutCurl();
    var commands = new ArrayList<>(commands("demos.md", "Ticket office"));
    try (var demo = start(commands.remove(0))) {
      runAndCheck(portOf(demo), commands);
    }
  }
}
