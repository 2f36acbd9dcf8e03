package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.tool.migration.jdbc.JdbcDatabase;
import io.pekkoraft.tool.migration.jdbc.JdbcStorage;
import java.io.File;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the options that specify the database and the tables of
 * pekko-persistence-jdbc, for {@code migrate from-jdbc} and {@code migrate to-jdbc}.
 */
final class JdbcOptions {
  /**
   * Matches a JDBC URL that appears to contain a password that is not a separate query parameter,
   * as in {@code user:password@host}. Such a URL is rejected, because the driver could treat the
   * password as part of the port, the database name or the user name, and print it in an error
   * message.
   */
  private static final Pattern MISPLACED_PASSWORD =
      Pattern.compile("^[^?]*(@|password=)|\\?.*[;,? ]password=");

  @Option(
      names = "--url",
      paramLabel = "JDBC-URL",
      description =
          "The JDBC URL of the database. If the URL contains a password, prefer the environment"
              + " variable PEKKO_RAFT_JDBC_URL.")
  private String url;

  @Option(
      names = "--table",
      paramLabel = "DEFAULT=NAME",
      description =
          "The actual name of a table that does not have its default name. DEFAULT is one of"
              + " event_journal, event_tag, snapshot or durable_state. An empty NAME declares that"
              + " the source does not use that table.")
  Map<String, String> tableNames = new HashMap<>();

  @Option(
      names = "--driver",
      paramLabel = "JAR",
      description =
          "The jar of the JDBC driver for MariaDB or MySQL. These drivers are not included in this"
              + " program.")
  private File driver;

  JdbcDatabase database() {
    // Read the variable here rather than as the option's default value, in which picocli would
    // replace each $$ in a password with $.
    if (url == null) {
      url = System.getenv("PEKKO_RAFT_JDBC_URL");
    }
    if (url == null
        || !url.matches("jdbc:(postgresql|mariadb|mysql):.*")
        || MISPLACED_PASSWORD.matcher(url).find()) {
      throw new CommandException(
          ExitCode.USAGE,
          "Set --url or PEKKO_RAFT_JDBC_URL to"
              + " jdbc:postgresql://HOST/DATABASE?user=USER&password=PASSWORD, or the same with"
              + " jdbc:mariadb or jdbc:mysql. Other databases are not supported.");
    }
    requireUsage(
        JdbcStorage.TABLES.containsAll(tableNames.keySet()),
        "In --table DEFAULT=NAME, DEFAULT must be one of " + JdbcStorage.TABLES + ".");
    return new JdbcDatabase(url, drivers());
  }

  private ClassLoader drivers() {
    var own = JdbcOptions.class.getClassLoader();
    requireUsage(driver == null || driver.isFile(), "--driver " + driver + " is not a file.");
    try {
      return driver == null ? own : new URLClassLoader(new URL[] {driver.toURI().toURL()}, own);
    } catch (MalformedURLException e) {
      throw new UncheckedIOException(e);
    }
  }
}
