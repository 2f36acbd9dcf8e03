package io.pekkoraft.cli;

import io.pekkoraft.demo.StartupException;
import io.pekkoraft.demo.TicketDatabase;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Starts the database in which the ticket office demo stores its plain (not replicated) entities.
 */
@Command(
    name = "database",
    description = {
      "Runs the database that `node --sharding --plain` needs, for the nodes on this machine.",
      "It is a separate process, so that it survives when a node is killed."
    })
final class DatabaseCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Option(
      names = {"-d", "--data"},
      required = true,
      paramLabel = "DIR",
      description = "Data directory.")
  private Path data;

  @Option(
      names = {"-p", "--port"},
      defaultValue = "9092",
      paramLabel = "PORT",
      description = "Port to listen on; 0 selects a free port. Default: 9092.")
  private int port;

  @Override
  public void run() {
    try {
      var database = TicketDatabase.serve(data, port);
      spec.commandLine()
          .getOut()
          .println("The database has started. Start each node with --plain " + database.url());
      spec.commandLine().getOut().flush();
    } catch (StartupException e) {
      throw new CommandException(ExitCode.FAILED, "The database can't start: " + e.getMessage());
    }
  }
}
