package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.internal.node.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.KeyValue;
import io.pekkoraft.tool.demo.KeyValueRoute;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the examples of docs/reference/command-line.md, and parses every pekko-raft command in docs/
 * and in the README of the samples.
 */
@FullTier
class CommandLineDocTest {
  private static final String PROMPT = "$ pekko-raft ";
  private static final Path SAMPLES = Path.of("samples/README.md");
  private static final String CODE_FENCE = "```";
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?m)(?:^ *|`)(?:pekko-raft|java -jar (?:\\.\\./)?target/pekko-raft\\.jar) ([a-z][^`\n"
              + "#>]*)");

  @TempDir private Path data;

  /** A command with its whole output. */
  private record Example(String command, List<String> output) {
    List<String> arguments(String directory) {
      return List.of(command.replace("DIR", directory).split(" "));
    }
  }

  private static List<Example> examples(String subcommand) throws IOException {
    var examples = new ArrayList<Example>();
    var lines = Files.readAllLines(Path.of("docs/reference/command-line.md"));
    for (var i = 0; i < lines.size(); i++) {
      if (lines.get(i).startsWith(PROMPT + subcommand)) {
        var output =
            lines.stream()
                .skip(i + 1)
                .takeWhile(line -> !line.startsWith(PROMPT) && !line.equals(CODE_FENCE))
                .toList();
        examples.add(new Example(lines.get(i).substring(PROMPT.length()), output));
      }
    }
    assertThat(examples).hasSizeGreaterThan(1);
    return examples;
  }

  /**
   * Replaces the parts of a line that vary between runs: numbers, peer ids, empty cells and roles.
   */
  private static String withPlaceholders(String line) {
    return line.replaceAll("p?[0-9]+|(?<= )-(?= |$)", "VALUE")
        .replaceAll("\\b(leader|follower|LEADER|FOLLOWER)\\b", "ROLE")
        .replaceAll(" +", " ");
  }

  private void assertOutput(Example example, String... arguments) {
    var outcome = Shell.run(arguments).exits(ExitCode.OK);
    assertThat(
            outcome
                .out()
                .replace(data.toString(), "DIR")
                .lines()
                .map(CommandLineDocTest::withPlaceholders))
        .describedAs("%s%n%s", example.command(), outcome.out())
        .isEqualTo(example.output().stream().map(CommandLineDocTest::withPlaceholders).toList());
  }

  @Test
  @DisplayName("the examples of ctl and journal have the documented output")
  void examplesPrintDocumentedOutput() throws IOException {
    var config =
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", data.toString()))
            .withFallback(ConfigFactory.parseResources("no-orderly-stop.conf"))
            .withFallback(ConfigFactory.load());
    var kit = ActorTestKit.create("command-line", config);
    try {
      var group =
          RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
      var endpoint = serve(kit, group);
      group.propose(new KeyValue.Put("greeting", "hello")).toCompletableFuture().join();
      for (var example : examples("ctl")) {
        var arguments = new ArrayList<>(example.arguments(""));
        arguments.addAll(List.of("-e", endpoint, "--timeout", "60"));
        assertOutput(example, arguments.toArray(String[]::new));
        if (example.command().equals("ctl snapshot")) {
          // The journal examples show this entry.
          group.propose(new KeyValue.Put("greeting", "goodbye")).toCompletableFuture().join();
        }
      }
    } finally {
      kit.shutdownTestKit();
    }
    // The journal examples read the data that the group has written, so the group must have
    // stopped.
    for (var example : examples("journal")) {
      assertOutput(example, example.arguments(data.toString()).toArray(String[]::new));
    }
  }

  @Test
  @DisplayName("every pekko-raft command in the pages is parsed without an error")
  void documentedCommandsAreValid() throws IOException {
    var commands = new ArrayList<String>();
    try (var files = Stream.concat(Files.walk(Path.of("docs")), Stream.of(SAMPLES))) {
      for (var file : files.filter(path -> path.toString().endsWith(".md")).toList()) {
        var text = Files.readString(file).replaceAll("\\\\\n *", "");
        // Other tests run the commands of this page, which contains shell pipelines.
        if (!file.endsWith("export.md")) {
          text = text.replace(PROMPT, "pekko-raft ");
        }
        COMMAND.matcher(text).results().map(found -> found.group(1).strip()).forEach(commands::add);
      }
    }
    assertThat(commands)
        .hasSizeGreaterThan(20)
        .allSatisfy(command ->
            assertThatCode(() -> Main.commandLine().parseArgs(command.split(" +")))
                .doesNotThrowAnyException());
  }

  /** Starts an HTTP server for the group, and returns its endpoint. */
  private static String serve(ActorTestKit kit, RaftGroup group) {
    var route =
        Directives.concat(KeyValueRoute.of(group), RaftRoutes.of(group, group.admin()::spawnPeer));
    var binding =
        RaftHttp.bind(kit.system(), "127.0.0.1", 0, route, KeyValueRoute.MAX_VALUE_BYTES)
            .toCompletableFuture()
            .join();
    return "http://127.0.0.1:" + binding.localAddress().getPort();
  }
}
