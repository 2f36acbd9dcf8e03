package io.pekkoraft.tool.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the console examples of a documentation page with the real programs, and compares their
 * output with the page. In an example, a command starts with the prompt {@code $}, may continue on
 * indented lines, and is followed by its complete standard output.
 */
public final class PageScripts {
  private static final String TOOL = "pekko-raft ";
  private static final Pattern EXAMPLE =
      Pattern.compile("(?m)^\\$ (.*\n(?: .*\n)*)((?:(?!\\$ |```).*\n)*)");

  private PageScripts() {}

  /**
   * @param tool runs {@code pekko-raft} with these arguments in this process
   */
  public static void run(Path page, Path directory, Function<String[], Shell.Outcome> tool)
      throws Exception {
    runScript(Files.readString(page), directory, tool);
  }

  /** Runs only the examples in the section with this second-level heading. */
  public static void runSection(
      Path page, String heading, Path directory, Function<String[], Shell.Outcome> tool)
      throws Exception {
    var sections =
        Stream.of(Files.readString(page).split("\n## "))
            .filter(it -> it.startsWith(heading + "\n"));
    runScript(sections.findFirst().orElseThrow(), directory, tool);
  }

  private static void runScript(String text, Path directory, Function<String[], Shell.Outcome> tool)
      throws Exception {
    var examples = EXAMPLE.matcher(text).results().toList();
    assertThat(examples).isNotEmpty();
    for (var example : examples) {
      var command = example.group(1);
      var output =
          command.startsWith(TOOL)
              ? tool.apply(arguments(command, directory)).exits(ExitCode.OK).out()
              : bash(command, directory);
      assertThat(output).as(command).isEqualToNormalizingNewlines(example.group(2));
    }
  }

  private static String[] arguments(String command, Path directory) throws Exception {
    var expanded = bash("printf '%s\\n' " + command.substring(TOOL.length()), directory);
    return expanded
        .lines()
        .map(word -> word.endsWith(".jsonl") ? directory.resolve(word).toString() : word)
        .toArray(String[]::new);
  }

  /** Returns the output of a command, which must succeed. */
  public static String bash(String command, Path directory) throws Exception {
    var process =
        new ProcessBuilder("bash", "-eo", "pipefail", "-c", command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    process.getOutputStream().close();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", command, output).isZero();
    return output;
  }
}
