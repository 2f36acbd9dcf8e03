package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.ScopeType;

/**
 * The entry point of the {@code pekko-raft} command-line tool. It parses the arguments, runs the
 * selected subcommand, and converts a failure into a message and an {@link ExitCode}. Without a
 * subcommand, it runs the demo.
 */
@Command(
    name = "pekko-raft",
    versionProvider = Main.Version.class,
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT,
    description = {
      "A Raft library for Apache Pekko: demo, nodes and administration.%n",
      "  pekko-raft              runs the demo on http://127.0.0.1:8080",
      "  pekko-raft ctl --help   lists the commands for a running cluster",
      "  source <(pekko-raft generate-completion)   enables completion for bash and zsh"
    },
    synopsisSubcommandLabel = "[COMMAND]",
    parameterListHeading = "%n",
    optionListHeading = "%n",
    commandListHeading = "%nCommands:%n",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:Success.",
      "1:The request was refused or failed.",
      "2:The command line is invalid.",
      "3:No node answered. The request had no effect.",
      "4:It is unknown whether the request took effect.",
      "5:The data directory or the backup is damaged.",
      "6:The node was removed from the cluster and has to be restarted.",
      "7:The output could not be written; the request may have taken effect.",
      "8:No damage was found, but some data could not be checked."
    })
public final class Main implements Runnable {
  private static final List<CommandGroup> GROUPS =
      List.of(
          new CommandGroup("Try it", DemoCommand.class, NodeCommand.class),
          new CommandGroup("Operate a cluster", CtlCommand.class),
          new CommandGroup("Restore and move data", BackupCommand.class, MigrateCommand.class),
          new CommandGroup("Examine and repair", JournalCommand.class, RecoverCommand.class),
          new CommandGroup("Set up a shell", AutoComplete.GenerateCompletion.class));

  private UnaryOperator<String> terminal = Main::askOnConsole;

  private Main() {}

  public static void main(String[] args) {
    var exitCode =
        execute(commandLine(args).setOut(StandardOutput.ofProcess()), args, Arguments::restore);
    // Exit only after a failure, because a server that the command has started must keep running.
    if (exitCode != ExitCode.OK) {
      System.exit(exitCode);
    }
  }

  /**
   * Runs a command with the given output streams, and returns its exit code. This method is for
   * tests and for the {@link TrainingRun}.
   *
   * @param terminal replaces the user: it receives each question and returns the answer
   */
  static int run(
      OutputStream out, PrintWriter err, UnaryOperator<String> terminal, String... args) {
    var commandLine = commandLine(args).setOut(StandardOutput.to(out)).setErr(err);
    commandLine.<Main>getCommand().terminal = terminal;
    return execute(commandLine, args, given -> given);
  }

  /**
   * Asks a question on the terminal, and returns the line that the user types. Returns an empty
   * string if there is no terminal.
   */
  String ask(String question) {
    return terminal.apply(question);
  }

  private static String askOnConsole(String question) {
    return StandardOutput.isTerminal()
        ? Objects.requireNonNullElse(System.console().readLine("%s", question), "")
        : "";
  }

  private static int execute(
      CommandLine commandLine, String[] args, UnaryOperator<String[]> restoreArguments) {
    try {
      var exitCode = commandLine.execute(restoreArguments.apply(args));
      commandLine.getOut().flush();
      return exitCode;
    } catch (CommandException failure) {
      return printFailure(failure, commandLine, null);
    } finally {
      commandLine.getErr().flush();
    }
  }

  /** Returns a parser for the given arguments, or for all commands if there are no arguments. */
  static CommandLine commandLine(String... args) {
    var main = new CommandLine(new Main());
    // The script for completion lists all commands.
    var needsAll = args.length == 0 || args[0].equals("generate-completion");
    CommandGroup.addTo(main, GROUPS, needsAll ? List.of() : List.of(args[0]));
    if (main.getSubcommands().get("ctl") instanceof CommandLine ctl) {
      var isSelected = !needsAll && args[0].equals("ctl");
      CommandGroup.addTo(ctl, CtlCommand.GROUPS, isSelected ? List.of(args) : List.of());
    }
    return main.setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(PeerId.class, Main::peerId)
        .setUsageHelpAutoWidth(true)
        // Do not treat @name as an argument file, because a value may begin with @.
        .setExpandAtFiles(false)
        .setExecutionStrategy(Main::runParsed)
        .setExecutionExceptionHandler(Main::printFailure);
  }

  private static PeerId peerId(String text) {
    try {
      return PeerId.of(text);
    } catch (IllegalArgumentException e) {
      throw new CommandLine.TypeConversionException(e.getMessage());
    }
  }

  /**
   * Runs the command or prints the help, and returns the exit code. Printing the help throws a
   * {@link CommandException} if the output cannot be written. This method catches that exception,
   * because picocli's exception handler receives only the exceptions of commands.
   */
  private static int runParsed(CommandLine.ParseResult parsed) {
    try {
      return new CommandLine.RunLast().execute(parsed);
    } catch (CommandException failure) {
      return printFailure(failure, parsed.commandSpec().commandLine(), parsed);
    }
  }

  private static int printFailure(
      Exception failure, CommandLine commandLine, CommandLine.ParseResult parsed) {
    var message = PrintableText.lines(ExceptionCauses.reasonOf(failure));
    if (!message.isEmpty()) {
      commandLine.getErr().println(commandLine.getColorScheme().errorText(message));
    }
    if (failure instanceof CommandException own) {
      return own.exitCode();
    }
    return failure instanceof BackupException backup
            && backup.reason() == BackupException.Reason.DAMAGED
        ? ExitCode.DAMAGED
        : ExitCode.FAILED;
  }

  @Override
  public void run() {
    new DemoCommand().run();
  }

  /**
   * Provides the output of {@code --version}: the versions of this program and of Java, and the
   * name and architecture of the operating system.
   */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      var release =
          Optional.ofNullable(Version.class.getPackage().getImplementationVersion())
              .orElse("(not from a release)");
      return new String[] {
        "pekko-raft " + release,
        "Java " + Runtime.version() + ", " + System.getProperty("os.name") + " ${os.arch}"
      };
    }
  }

  /**
   * Recovers command-line arguments that the JVM could not decode. The JVM replaces each character
   * that is invalid in the current locale with {@code U+FFFD}, so a non-ASCII persistence id, for
   * example, could be corrupted. This class reads the original bytes from {@code
   * /proc/self/cmdline}, and decodes them as UTF-8.
   */
  static final class Arguments {
    private static final char REPLACEMENT = '\uFFFD';

    private Arguments() {}

    /**
     * Returns a copy of the arguments in which each argument that contains {@code U+FFFD} has been
     * decoded again from its original bytes.
     *
     * @throws CommandException if such an argument cannot be decoded again, for example because its
     *     bytes are not valid UTF-8
     */
    static String[] restore(String[] arguments) {
      return restore(arguments, Path.of("/proc/self/cmdline"));
    }

    /**
     * Works like {@link #restore(String[])}, but reads the original bytes from the given file.
     *
     * @param commandLine a file in the format of {@code /proc/self/cmdline} on Linux, in which each
     *     argument is followed by a NUL byte
     */
    static String[] restore(String[] arguments, Path commandLine) {
      var restoredArguments = arguments.clone();
      for (var i = 0; i < restoredArguments.length; i++) {
        if (restoredArguments[i].indexOf(REPLACEMENT) >= 0) {
          restoredArguments[i] = decoded(read(commandLine), arguments.length - i);
        }
      }
      return restoredArguments;
    }

    /**
     * Decodes one of the raw arguments as UTF-8.
     *
     * @param fromEnd the position of the argument, where 1 is the last argument. The position is
     *     counted from the end because the JVM's own arguments come first
     */
    private static String decoded(List<byte[]> rawArguments, int fromEnd) {
      try {
        if (fromEnd <= rawArguments.size()) {
          var bytes = ByteBuffer.wrap(rawArguments.get(rawArguments.size() - fromEnd));
          return StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
        }
      } catch (CharacterCodingException e) {
        // Fall through to the usage error below.
      }
      throw new CommandException(
          ExitCode.USAGE,
          "An argument has characters that can't be read in this locale. Set LC_ALL=C.UTF-8.");
    }

    private static List<byte[]> read(Path commandLine) {
      var rawArguments = new ArrayList<byte[]>();
      try {
        var bytes = Files.readAllBytes(commandLine);
        var start = 0;
        for (var i = 0; i < bytes.length; i++) {
          if (bytes[i] == 0) {
            rawArguments.add(Arrays.copyOfRange(bytes, start, i));
            start = i + 1;
          }
        }
      } catch (IOException e) {
        // The file may be missing on systems other than Linux. Without it, the arguments cannot be
        // recovered.
        rawArguments.clear();
      }
      return rawArguments;
    }
  }
}
