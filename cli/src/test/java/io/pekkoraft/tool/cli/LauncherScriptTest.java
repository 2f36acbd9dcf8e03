package io.pekkoraft.tool.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the script {@code pekko-raft} with a script in place of Java. */
@DisabledOnOs(OS.WINDOWS)
class LauncherScriptTest {
  /** A command prints its arguments. A training run records itself, and runs the file `hook`. */
  private static final String JAVA =
      """
      #!/bin/sh
      top=$(dirname "$0")/../..
      case "$*" in
        *TrainingRun)
          echo "training token=$PEKKO_RAFT_ADMIN_TOKEN home=$HOME" | tee -a "$top/trainings"
          echo classes > cache.aot
          . "$top/hook" ;;
        *) printf '%s\\n' "$@"; cat; exit 7 ;;
      esac
      """;

  private final Map<String, String> environment = new HashMap<>();
  private Path top;
  private Path script;
  private Path jar;
  private Path java;
  private Path home;

  @BeforeEach
  void install(@TempDir Path directory) throws IOException {
    top = directory.toRealPath();
    script = write("the tool/pekko-raft", Files.readString(Path.of("cli/src/main/sh/pekko-raft")));
    jar = write("the tool/pekko-raft.jar", "first");
    java = write("the jdk/bin/java", JAVA);
    write("hook", "");
    write("trainings", "");
    home = Files.createDirectory(top.resolve("the home"));
    environment.put("PATH", System.getenv("PATH"));
    environment.put("HOME", home.toString());
    environment.put("JAVA_HOME", top.resolve("the jdk").toString());
    environment.put("PEKKO_RAFT_CACHE_WAIT", "on");
  }

  @Test
  @DisplayName("the cache is created once, and later commands use it")
  void createsOnce() throws IOException {
    var first = cacheOf(run());

    assertThat(first).hasContent("classes").startsWith(home.resolve(".cache/pekko-raft/aot"));
    assertThat(cacheOf(run())).isEqualTo(first);
    assertThat(trainings()).hasSize(1);
  }

  @Test
  @DisplayName("the arguments and the standard input reach the command, also through a link")
  void passesEverything() throws IOException {
    script = Files.createSymbolicLink(top.resolve("link"), script);
    var process = start("a b", "", "*", "$HOME");
    process.getOutputStream().write("input\n".getBytes(UTF_8));

    assertThat(outputOf(process)).endsWith("-jar", jar + "", "a b", "", "*", "$HOME", "input");
  }

  @Test
  @DisplayName("the training run sees neither the user's variables nor the user's home")
  void isolatesTheTraining() throws IOException {
    environment.put("PEKKO_RAFT_ADMIN_TOKEN", "secret");
    var cache = cacheOf(run());

    assertThat(trainings()).singleElement().asString().startsWith("training token= home=" + cache);
  }

  @Test
  @DisplayName("a changed jar or JDK gets a new cache, which replaces the old one")
  void replacesStaleCache() throws IOException {
    var first = cacheOf(run());
    Files.setLastModifiedTime(jar, FileTime.fromMillis(1_000_000));
    var second = cacheOf(run());
    Files.setLastModifiedTime(Files.writeString(jar, "longer"), FileTime.fromMillis(1_000_000));
    var third = cacheOf(run());
    Files.setLastModifiedTime(java, FileTime.fromMillis(1_000_000));
    var fourth = cacheOf(run());

    assertThat(List.of(first, second, third, fourth)).doesNotHaveDuplicates();
    assertThat(List.of(first, second, third, fourth))
        .filteredOn(Files::exists)
        .containsExactly(fourth);
  }

  @Test
  @DisplayName("concurrent commands start one training run, and neither wait for it nor use it")
  void createsInTheBackground() throws Exception {
    environment.remove("PEKKO_RAFT_CACHE_WAIT");
    var gate = top.resolve("gate");
    assertThat(new ProcessBuilder("mkfifo", gate.toString()).start().waitFor()).isZero();
    // The run fails at its end, and so does not add files while JUnit deletes the directory.
    write("hook", "cat '" + gate + "'; exit 1");
    var commands = new ArrayList<Process>();
    for (var i = 0; i < 4; i++) {
      commands.add(start());
    }

    for (var command : commands) {
      assertThat(outputOf(command)).containsExactly("-jar", jar.toString());
    }
    try (var _ = Files.newOutputStream(gate)) {
      assertThat(trainings()).hasSize(1);
      assertThat(run()).containsExactly("-jar", jar.toString());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"exit 1", ": > cache.aot", "date > \"$top/the tool/pekko-raft.jar\""})
  @DisplayName("a training run that fails, or whose jar changes, leaves no cache")
  void discardsFailedTraining(String hook) throws IOException {
    write("hook", hook);

    assertThat(run()).containsExactly("-jar", jar.toString());
    try (var files = Files.walk(home)) {
      assertThat(files).noneMatch(file -> file.toString().endsWith(".aot"));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PEKKO_RAFT_CACHE=off",
        "PEKKO_RAFT_CACHE=/dev/null/cache",
        "XDG_CACHE_HOME=/dev/null/cache",
        "HOME=",
        "JDK_JAVA_OPTIONS=-Xshare:off",
        "JDK_JAVA_OPTIONS=@options",
        "JAVA_TOOL_OPTIONS=-Xmx1g -XX:SharedArchiveFile=own.jsa",
        "JAVA_TOOL_OPTIONS=-javaagent:agent.jar"
      })
  @DisplayName("the command runs as usual if a cache is unwanted, unwritable or unsuitable")
  void runsWithoutCache(String variable) throws IOException {
    environment.put(variable.split("=", 2)[0], variable.split("=", 2)[1]);

    assertThat(run()).containsExactly("-jar", jar.toString());
    assertThat(trainings()).isEmpty();
  }

  @Test
  @DisplayName("replacing a cache keeps other files in a directory that the user has chosen")
  void keepsOtherFiles() throws IOException {
    environment.put("PEKKO_RAFT_CACHE", top.toString());
    var other = Files.setLastModifiedTime(write("shop.aot", "own"), FileTime.fromMillis(0));

    assertThat(cacheOf(run())).hasParent(top);
    assertThat(other).hasContent("own");
  }

  private Path write(String name, String text) throws IOException {
    var file = top.resolve(name);
    Files.createDirectories(file.getParent());
    assertThat(Files.writeString(file, text).toFile().setExecutable(true)).isTrue();
    return file;
  }

  private List<String> trainings() throws IOException {
    return Files.readAllLines(top.resolve("trainings"));
  }

  private static Path cacheOf(List<String> arguments) {
    assertThat(arguments.getFirst()).startsWith("-XX:AOTCache=");
    return Path.of(arguments.getFirst().substring("-XX:AOTCache=".length()));
  }

  private List<String> run() throws IOException {
    return outputOf(start());
  }

  private Process start(String... arguments) throws IOException {
    var builder = new ProcessBuilder("sh", script.toString()).redirectErrorStream(true);
    builder.command().addAll(List.of(arguments));
    builder.environment().clear();
    builder.environment().putAll(environment);
    return builder.start();
  }

  /** Returns both outputs of a command, and checks that the script has kept its exit code. */
  private static List<String> outputOf(Process process) throws IOException {
    process.getOutputStream().close();
    var lines = process.inputReader().lines().toList();
    assertThat(process.onExit().join().exitValue()).as("%s", lines).isEqualTo(7);
    return lines;
  }
}
