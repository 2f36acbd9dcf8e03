package io.pekkoraft.bench.application;

import io.pekkoraft.bench.cluster.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/** A PostgreSQL server from Debian's package, which can have a synchronous standby. */
final class Postgres implements AutoCloseable {
  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

  /** All data fits the buffers, and no checkpoint falls into a measurement. */
  private static final String TUNING =
      " -c shared_buffers=512MB -c max_wal_size=8GB -c checkpoint_timeout=1h";

  private final Path data;
  private final int port;
  private final List<String> launcher;
  private final Map<String, ProcessHandle> servers = new ConcurrentSkipListMap<>();

  /**
   * @param port of the primary; the standby has the next
   * @param launcher the words that precede each command
   */
  Postgres(Path data, int port, List<String> launcher) {
    this.data = data;
    this.port = port;
    this.launcher = launcher;
  }

  static boolean isInstalled() {
    return Files.isDirectory(VERSIONS);
  }

  void start() throws IOException {
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxrwx"));
    run("initdb", "--no-sync", "-D", "primary", "-A", "trust", "-U", "postgres");
    start("primary", port);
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
        "" + port,
        "-U",
        "postgres");
    start("standby", port + 1);
    sql("alter system set synchronous_standby_names = '*'");
    sql("select pg_reload_conf()");
    sql(
        "do $$ begin while not exists (select from pg_stat_replication where sync_state = 'sync')"
            + " loop perform pg_sleep(0.1), pg_stat_clear_snapshot(); end loop; end $$");
  }

  void removeStandby() throws IOException {
    sql("alter system reset synchronous_standby_names");
    sql("select pg_reload_conf()");
    stop("standby");
  }

  /** Gives the planner the statistics that a server of some age has. */
  void analyze() throws IOException {
    sql("analyze");
  }

  private void start(String name, int serverPort) throws IOException {
    run(
        "pg_ctl",
        "-D",
        name,
        "-w",
        "-l",
        name + ".log",
        "-o",
        "-p " + serverPort + " -k ''" + TUNING,
        "start");
    var pid = Files.readAllLines(data.resolve(name).resolve("postmaster.pid")).get(0);
    servers.put(name, ProcessHandle.of(Long.parseLong(pid)).orElseThrow());
  }

  private void sql(String statement) throws IOException {
    run("psql", "-h", "127.0.0.1", "-p", "" + port, "-U", "postgres", "-c", statement);
  }

  private void run(String program, String... arguments) throws IOException {
    var command = new ArrayList<String>();
    if (System.getProperty("user.name").equals("root")) {
      command.addAll(List.of("runuser", "-u", "postgres", "--"));
    }
    command.addAll(launcher);
    try (var versions = Files.list(VERSIONS)) {
      command.add(versions.max(Comparator.naturalOrder()).orElseThrow() + "/bin/" + program);
    }
    command.addAll(List.of(arguments));
    Shell.run(data, command);
  }

  /** Each server comes before its children. */
  List<Long> pids() {
    return servers.values().stream()
        .flatMap(server -> Stream.concat(Stream.of(server), server.descendants()))
        .map(ProcessHandle::pid)
        .toList();
  }

  private void stop(String name) throws IOException {
    servers.remove(name);
    run("pg_ctl", "-D", name, "-m", "immediate", "stop");
  }

  @Override
  public void close() {
    for (var name : List.of("primary", "standby")) {
      try {
        if (Files.exists(data.resolve(name).resolve("postmaster.pid"))) {
          stop(name);
        }
      } catch (IOException e) {
        System.err.println(e.getMessage());
      }
    }
  }
}
