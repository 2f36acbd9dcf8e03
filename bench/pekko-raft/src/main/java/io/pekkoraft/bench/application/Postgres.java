package io.pekkoraft.bench.application;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A PostgreSQL server from Debian's package, and later its synchronous standby. */
final class Postgres implements AutoCloseable {
  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");
  private static final int PORT = 24732;

  /** All data fits the buffers, and no checkpoint falls into a measurement. */
  private static final String TUNING =
      " -c shared_buffers=512MB -c max_wal_size=8GB -c checkpoint_timeout=1h";

  private final Path data;
  private final List<ProcessHandle> servers = new CopyOnWriteArrayList<>();

  Postgres(Path data) {
    this.data = data;
  }

  static boolean isInstalled() {
    return Files.isDirectory(VERSIONS);
  }

  void start() throws IOException {
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxrwx"));
    run("initdb", "-D", "primary", "-A", "trust", "-U", "postgres");
    start("primary", PORT);
  }

  /** Returns when commits wait for the standby's disk. */
  void addStandby() throws IOException {
    run(
        "pg_basebackup",
        "-D",
        "standby",
        "-R",
        "-c",
        "fast",
        "-h",
        "127.0.0.1",
        "-p",
        "" + PORT,
        "-U",
        "postgres");
    start("standby", PORT + 1);
    sql("alter system set synchronous_standby_names = '*'");
    sql("select pg_reload_conf()");
    sql(
        "do $$ begin while not exists (select from pg_stat_replication where sync_state = 'sync')"
            + " loop perform pg_sleep(0.1), pg_stat_clear_snapshot(); end loop; end $$");
  }

  private void start(String name, int port) throws IOException {
    run(
        "pg_ctl",
        "-D",
        name,
        "-w",
        "-l",
        name + ".log",
        "-o",
        "-p " + port + " -k ''" + TUNING,
        "start");
    var pid = Files.readAllLines(data.resolve(name).resolve("postmaster.pid")).get(0);
    servers.add(ProcessHandle.of(Long.parseLong(pid)).orElseThrow());
  }

  private void sql(String statement) throws IOException {
    run("psql", "-h", "127.0.0.1", "-p", "" + PORT, "-U", "postgres", "-c", statement);
  }

  private void run(String program, String... arguments) throws IOException {
    var command = new ArrayList<String>();
    if (System.getProperty("user.name").equals("root")) {
      command.addAll(List.of("runuser", "-u", "postgres", "--"));
    }
    try (var versions = Files.list(VERSIONS)) {
      command.add(versions.max(Comparator.naturalOrder()).orElseThrow() + "/bin/" + program);
    }
    command.addAll(List.of(arguments));
    var process =
        new ProcessBuilder(command).directory(data.toFile()).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes());
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(program + " has failed: " + output);
    }
  }

  private List<ProcessHandle> processes() {
    return servers.stream()
        .flatMap(server -> Stream.concat(Stream.of(server), server.descendants()))
        .toList();
  }

  List<Long> pids() {
    return processes().stream().map(ProcessHandle::pid).toList();
  }

  @Override
  public void close() {
    for (var name : List.of("primary", "standby").subList(0, servers.size())) {
      try {
        run("pg_ctl", "-D", name, "-m", "immediate", "stop");
      } catch (IOException e) {
        System.err.println(e.getMessage());
      }
    }
    servers.clear();
  }
}
