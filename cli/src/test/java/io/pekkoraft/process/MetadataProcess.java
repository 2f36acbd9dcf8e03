package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import metadata.MetadataServer;

/** One process of the sample {@link MetadataServer}, with a heap of 256 MiB. */
final class MetadataProcess {
  static final Path DIRECTORY = Jvm.DIRECTORY.resolve("metadata");
  static final Path DATA = DIRECTORY.resolve("data");

  private static final Pattern READY = Pattern.compile("Ready with (\\d+) rows");
  private static final Pattern LEADER = Pattern.compile("metadata/\\S+ is LEADER in term (\\d+)");

  private final int number;
  private final int httpPort = FreePorts.next();
  private int port = FreePorts.next();
  private int readyBefore;
  private volatile Process process;

  MetadataProcess(int number) {
    this.number = number;
  }

  /** The command line of a program of the sample. */
  static List<String> command(Class<?> main, List<String> options) throws IOException {
    var all = new ArrayList<>(options);
    all.add("-Dlogback.configurationFile=" + ShopNode.RESOURCES.resolve("logback.xml"));
    all.add("-Djava.io.tmpdir=" + Files.createDirectories(DATA.resolve("tmp")));
    return Jvm.command(all, List.of(ShopNode.RESOURCES.toString()), main);
  }

  void start(List<MetadataProcess> servers) throws IOException {
    var options = new ArrayList<String>();
    options.add("-DNODE=" + number);
    options.add("-Dpekko-raft.http.port=" + httpPort);
    options.add("-Dpekko-raft.data-dir=" + dataDirectory());
    servers.forEach(it -> options.add("-Dmetadata.nodes." + it + "=" + it.address()));
    var builder = new ProcessBuilder(command(MetadataServer.class, options));
    readyBefore = logged(READY).size();
    process =
        builder.redirectErrorStream(true).redirectOutput(Redirect.appendTo(log().toFile())).start();
  }

  /** Waits until the server has every acknowledged write, and returns the number of its rows. */
  long awaitReady(Duration patience) throws Exception {
    var lines =
        awaitValue(
            patience,
            () -> {
              assertThat(process.isAlive()).as("%s runs; see %s", this, log()).isTrue();
              return logged(READY);
            },
            it -> it.size() > readyBefore);
    return Long.parseLong(lines.getLast().group(1));
  }

  void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
      process = null;
    }
  }

  boolean isAlive() {
    return process != null && process.isAlive();
  }

  void changePort() {
    port = FreePorts.next();
  }

  long lastTermAsLeader() {
    return logged(LEADER).stream().mapToLong(it -> Long.parseLong(it.group(1))).max().orElse(0);
  }

  String hostAndPort() {
    return "127.0.0.1:" + port;
  }

  String address() {
    return "raft://metadata@" + hostAndPort();
  }

  /** The address for ctl. */
  String endpoint() {
    return "http://127.0.0.1:" + httpPort;
  }

  Path dataDirectory() {
    return DATA.resolve(toString());
  }

  Path snapshotDirectory() {
    return dataDirectory().resolve("snapshots/metadata/" + this);
  }

  private Path log() {
    return DIRECTORY.resolve(this + ".log");
  }

  private List<MatchResult> logged(Pattern line) {
    try {
      return Files.exists(log())
          ? line.matcher(new String(Files.readAllBytes(log()), UTF_8)).results().toList()
          : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return "n" + number;
  }
}
