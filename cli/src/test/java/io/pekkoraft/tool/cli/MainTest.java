package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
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
        "recover"
      })
  @DisplayName("the help fits in 80 columns and lists the exit codes")
  void printsHelp(String command) {
    var help = command.isEmpty() ? Shell.run("--help") : Shell.run(command.split(" "), "--help");
    help.exits(ExitCode.OK);
    assertThat(help.out()).startsWith("Usage: pekko-raft").contains("Exit codes:");
    assertThat(help.out().lines()).allMatch(line -> line.length() <= 80);
    assertThat(help.err()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--help", "ctl --help"})
  @DisplayName("the help lists each command once, under the heading of a task")
  void groupsCommands(String arguments) {
    var main = Main.commandLine();
    var parent = arguments.startsWith("ctl") ? main.getSubcommands().get("ctl") : main;
    var help = Shell.run(arguments.split(" ")).exits(ExitCode.OK).out();
    assertThat(help).doesNotContain("Commands:");
    for (var name : parent.getSubcommands().keySet()) {
      assertThat(help.lines())
          .filteredOn(line -> line.startsWith("  " + name + "  "))
          .as(name)
          .hasSize(1);
    }
  }

  @Test
  @DisplayName("only the commands that the arguments name are inspected")
  void inspectsNamedCommands() {
    var main = Main.commandLine("ctl", "-e", "http://127.0.0.1:1", "status");
    assertThat(main.getSubcommands()).containsOnlyKeys("ctl");
    assertThat(main.getSubcommands().get("ctl").getSubcommands()).containsOnlyKeys("status");
  }

  @Test
  @DisplayName("the help, suggestions and completion also cover commands that were not named")
  void coversAllCommands() {
    var help = Shell.run("ctl", "--help").out();
    assertThat(Shell.run("ctl", "--help", "explain").out()).isEqualTo(help);
    assertThat(Shell.run("ctl", "-e", "no url", "explain").exits(ExitCode.USAGE).err())
        .contains(help.substring(help.indexOf("See:"), help.indexOf("Exit codes:")));
    assertThat(Shell.run("ctl", "statsu").err()).containsPattern("Did you mean.* status");
    assertThat(Shell.run("generate-completion").out()).contains("declare-lost", "migrate");
  }

  @Test
  @DisplayName("a command with subcommands of its own lists them, and needs one")
  void listsOwnSubcommands() {
    assertThat(Shell.run("ctl", "placement", "--help").out())
        .contains("pause", "resume", "--endpoint");
    assertThat(Shell.run("journal").exits(ExitCode.USAGE).err()).contains("verify", "dump");
    Shell.run("ctl").exits(ExitCode.USAGE);
  }

  @Test
  @DisplayName("recover takes either lost nodes or a directory, and one recovery at a time")
  void recoverHasOneMeaning() {
    Shell.run("recover", "n1", "--data=data").exits(ExitCode.USAGE);
    Shell.run("recover", "--new-group").exits(ExitCode.USAGE);
    Shell.run("recover", "--data=data", "--new-group", "--actors").exits(ExitCode.USAGE);
  }

  @Test
  @DisplayName("the error for an invalid command line names the mistake")
  void invalidCommandLine() {
    var unknown = Shell.run("demmo").exits(ExitCode.USAGE);
    assertThat(unknown.err()).contains("demmo", "demo");
    assertThat(Shell.run("demo", "--port", "many").exits(ExitCode.USAGE).err()).contains("--port");
  }
}
