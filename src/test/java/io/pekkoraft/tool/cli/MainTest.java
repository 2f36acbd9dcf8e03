package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MainTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "demo",
        "node",
        "ctl",
        "ctl add",
        "ctl status",
        "journal",
        "journal verify",
        "journal dump",
        "journal repair"
      })
  @DisplayName("the help fits in 80 columns and lists the exit codes")
  void printsHelp(String command) {
    var help = command.isEmpty() ? Shell.run("--help") : Shell.run(command.split(" "), "--help");
    help.exits(ExitCode.OK);
    assertThat(help.out()).startsWith("Usage: pekko-raft").contains("Exit codes:");
    assertThat(help.out().lines()).allMatch(line -> line.length() <= 80);
    assertThat(help.err()).isEmpty();
  }

  @Test
  @DisplayName("the error for an invalid command line names the mistake")
  void invalidCommandLine() {
    var unknown = Shell.run("demmo").exits(ExitCode.USAGE);
    assertThat(unknown.err()).contains("demmo", "demo");
    assertThat(Shell.run("demo", "--port", "many").exits(ExitCode.USAGE).err()).contains("--port");
  }
}
