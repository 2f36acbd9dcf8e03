package io.pekkoraft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Starts a MariaDB server for a test, without a password. With {@code -Dmysqld=PROGRAM}, this class
 * starts the given MySQL server program instead.
 */
public final class MariaDb implements SqlServer {
  private final int port = FreePorts.next();
  private final Path directory;
  private final Process server;
  private final Thread atExit = new Thread(this::stop);

  private MariaDb(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    var mysql = Optional.ofNullable(System.getProperty("mysqld")).map(Path::of);
    var program = mysql.orElseGet(() -> Programs.require("mariadb-server-core", "mariadbd"));
    var installation =
        mysql.isPresent()
            ? run(program, "--initialize-insecure")
            : run(
                Programs.require("mariadb-server-core", "mariadb-install-db"),
                "--auth-root-authentication-method=normal",
                "--skip-name-resolve");
    if (installation.onExit().join().exitValue() != 0) {
      throw failure();
    }
    this.server =
        run(
            program,
            "--bind-address=127.0.0.1",
            "--port=" + port,
            "--socket=socket",
            "--loose-mysqlx=off",
            "--character-set-server=utf8mb4");
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /** Starts a server with an empty database. Skips the test if MariaDB is missing, except in CI. */
  public static MariaDb start(Path directory) throws Exception {
    var started = new MariaDb(directory);
    Futures.awaitUntil(started::createDatabase);
    return started;
  }

  private boolean createDatabase() throws IOException {
    if (!server.isAlive()) {
      throw failure();
    }
    try (var connection = DriverManager.getConnection(url() + "&createDatabaseIfNotExist=true")) {
      return connection.isValid(0);
    } catch (SQLException notReadyYet) {
      return false;
    }
  }

  @Override
  public String url() {
    return "jdbc:mariadb://127.0.0.1:" + port + "/shop?user=root&sslMode=DISABLED";
  }

  @Override
  public String dialect() {
    return "MySQL";
  }

  private Process run(Path program, String... arguments) throws IOException {
    var command =
        new ArrayList<>(
            List.of(
                program.toString(),
                "--no-defaults",
                "--user=" + System.getProperty("user.name"),
                "--datadir=" + directory.resolve("data"),
                "--innodb-flush-log-at-trx-commit=0"));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("log").toFile())
        .start();
  }

  private IOException failure() throws IOException {
    return new IOException("The server has failed: " + Files.readString(directory.resolve("log")));
  }

  private void stop() {
    server.destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    stop();
  }
}
