package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.GoldenFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/**
 * Runs the commands in a text file, and compares the complete output of each command with the
 * output recorded below it. With {@code -Dgolden=write}, outputs that differ are written to the
 * file instead.
 *
 * <pre>
 * # A comment.
 * % n3 dies
 * $ pekko-raft ctl may-stop n1  # until: must not stop
 * a line of standard output
 * ! a line of standard error
 * [exit code 1]
 * </pre>
 *
 * <p>A line that starts with {@code %} runs a step that the test has defined. A command with {@code
 * # until:} is repeated until it prints the recorded output, so it must be safe to repeat. With
 * {@code -Dgolden=write}, the expected output is not known yet, so the command is repeated until
 * its output matches the regular expression after the colon. The file contains real times, sizes
 * and similar values, and {@link VaryingOutput} defines which of them the comparison ignores.
 */
final class Transcript {
  static final Path DIRECTORY = Path.of("cli/src/test/resources/transcripts");

  private static final String PROMPT = "$ pekko-raft ctl ";
  private static final String UNTIL = "  # until: ";
  private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");
  private static final Pattern VARIABLE = Pattern.compile("\\$[A-Z_]+");

  private final Path file;
  private final String endpoint;
  private final Map<String, String> variables = new HashMap<>();
  private final Map<String, Executable> steps = new HashMap<>();

  /** A comment, a step or a command, with the lines up to the next one. */
  private record Entry(String head, String output) {}

  /**
   * @param directory is {@code $DIR} in commands and outputs
   */
  Transcript(String name, int port, Path directory) {
    this.file = DIRECTORY.resolve(name + ".txt");
    this.endpoint = "http://127.0.0.1:" + port;
    set("$DIR", directory);
  }

  Transcript step(String name, Executable step) {
    steps.put("% " + name, step);
    return this;
  }

  /** Gives a value to a variable, such as {@code $OFFSET}, in the commands that follow. */
  void set(String variable, Object value) {
    variables.put(variable, value.toString());
  }

  /** Runs a command that the file does not show, for a step. */
  Shell.Outcome ctl(String arguments) {
    return Shell.run(
        new String[] {"ctl", "--endpoint", endpoint, "--timeout", "90"},
        words(arguments).map(this::expanded).toArray(String[]::new));
  }

  void run() throws Throwable {
    var text = new StringBuilder();
    for (var entry : read(file)) {
      var output = entry.output();
      if (entry.head().startsWith("%")) {
        assertThat(steps).containsKey(entry.head());
        steps.get(entry.head()).execute();
      } else if (entry.head().startsWith("$")) {
        output = run(entry);
      }
      text.append(entry.head()).append('\n').append(output);
    }
    if (GoldenFile.isWriting()) {
      Files.writeString(file, text);
    }
  }

  /** Returns the output for the file: the recorded one, unless it differs in more than values. */
  private String run(Entry entry) throws Exception {
    var parts = entry.head().substring(PROMPT.length()).split(UNTIL);
    var recorded = entry.output().stripTrailing();
    var expected = VaryingOutput.masked(recorded);
    Callable<String> command = () -> outputOf(ctl(parts[0]));
    String output;
    if (parts.length == 1) {
      output = command.call();
    } else if (GoldenFile.isWriting()) {
      output = awaitValue(command, Pattern.compile(parts[1], Pattern.DOTALL).asPredicate());
    } else {
      output = awaitOutput(command, expected);
    }
    var actual = VaryingOutput.masked(output);
    if (GoldenFile.isWriting() && !actual.equals(expected)) {
      return output + (output.isEmpty() ? "\n" : "\n\n");
    }
    assertThat(actual)
        .as("%s: %s%n%s%n-Dgolden=write records it anew.", file, entry.head(), output)
        .isEqualTo(expected);
    return entry.output();
  }

  /** After a timeout, returns the last output, so that the comparison shows the difference. */
  private static String awaitOutput(Callable<String> command, String expected) throws Exception {
    try {
      return awaitValue(command, output -> VaryingOutput.masked(output).equals(expected));
    } catch (AssertionError timeout) {
      return command.call();
    }
  }

  private String outputOf(Shell.Outcome outcome) {
    var lines = new ArrayList<>(outcome.out().lines().toList());
    outcome.err().lines().forEach(line -> lines.add(("! " + line).stripTrailing()));
    if (outcome.exitCode() != ExitCode.OK) {
      lines.add("[exit code " + outcome.exitCode() + "]");
    }
    return String.join("\n", lines).replace(variables.get("$DIR"), "$DIR").stripTrailing();
  }

  private String expanded(String word) {
    return VARIABLE
        .matcher(word)
        .replaceAll(name -> Matcher.quoteReplacement(variables.get(name.group())));
  }

  private static Stream<String> words(String arguments) {
    return WORD.matcher(arguments)
        .results()
        .map(word -> word.group(1) == null ? word.group() : word.group(1));
  }

  /** The words after {@code ctl} of each command in a file. */
  static List<List<String>> commandsIn(Path file) throws IOException {
    return read(file).stream()
        .map(Entry::head)
        .filter(head -> head.startsWith(PROMPT))
        .map(head -> words(head.substring(PROMPT.length())).toList())
        .toList();
  }

  private static List<Entry> read(Path file) throws IOException {
    return Stream.of(Files.readString(file).replace("\r\n", "\n").split("(?m)^(?=[#%$] )"))
        .map(text -> text.split("\n", 2))
        .map(parts -> new Entry(parts[0], parts[1]))
        .toList();
  }
}
