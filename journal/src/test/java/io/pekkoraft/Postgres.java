package io.pekkoraft;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Starts a PostgreSQL server for a test, without a password. */
public final class Postgres implements SqlServer {
  private static final File VERSIONS = new File("/usr/lib/postgresql");

  /** PostgreSQL refuses to run as root. */
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  private final Path programs = findPrograms();
  private final int port = FreePorts.next();
  private final Path directory = Files.createTempDirectory("postgres");
  private final Thread atExit = new Thread(this::stop);

  private final String host;

  private Postgres(String host) throws IOException {
    this.host = host;
  }

  /**
   * Starts a server with an empty database. Skips the test if PostgreSQL is missing, except in CI.
   */
  public static Postgres start() throws IOException {
    return start("127.0.0.1");
  }

  /** Starts a server that trusts the subnet of {@code host}, which must be a test's own network. */
  public static Postgres start(String host) throws IOException {
    var server = new Postgres(host);
    if (IS_ROOT) {
      Files.setOwner(
          server.directory,
          server
              .directory
              .getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByName("postgres"));
    }
    server.run(
        "initdb",
        "--username=postgres",
        "--auth=trust",
        "--encoding=UTF8",
        "--no-locale",
        "--no-sync");
    Files.writeString(server.directory.resolve("data/pg_hba.conf"), "host all all samenet trust\n");
    server.run("pg_ctl", "start", "-o", "-h " + host + " -k '' -F -p " + server.port);
    Runtime.getRuntime().addShutdownHook(server.atExit);
    return server;
  }

  private static Path findPrograms() {
    return Stream.ofNullable(VERSIONS.listFiles())
        .flatMap(Stream::of)
        .map(version -> version.toPath().resolve("bin"))
        .filter(bin -> Files.isExecutable(bin.resolve("initdb")))
        .findFirst()
        .orElseGet(() -> Programs.require("postgresql", "initdb").getParent());
  }

  @Override
  public String url() {
    return "jdbc:postgresql://" + host + ":" + port + "/postgres?user=postgres";
  }

  @Override
  public String dialect() {
    return "Postgres";
  }

  private void run(String program, String... arguments) throws IOException {
    var command =
        new ArrayList<String>(
            IS_ROOT
                ? List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups")
                : List.of());
    command.addAll(List.of(programs.resolve(program).toString(), "-D", "data"));
    command.addAll(List.of(arguments));
    var log = directory.resolve("log");
    var process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(command + " has failed: " + Files.readString(log));
    }
  }

  private void stop() {
    try {
      run("pg_ctl", "stop", "--mode=immediate");
      try (var files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    stop();
  }
}
