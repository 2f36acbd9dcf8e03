package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class DemoProcessTest {
  private static final int EXIT_CODE_AFTER_SIGTERM = 143;
  private static final String UNEXPECTED_OUTPUT =
      "^(SLF4J.*|\\s+at .*|.*(Exception|Error|WARN|ERROR).*)$";

  @TempDir private Path data;

  @Test
  @DisplayName("SIGTERM during writes stops the demo without an error, and its data stays")
  void stopsGracefully() {
    // No timeout ends a task of the shutdown, so the demo exits only if each task finishes.
    var options = new ArrayList<>(List.of(DemoProcess.LONG_TIMEOUTS));
    options.add("-Dpekko.coordinated-shutdown.default-phase-timeout=1h");
    options.add("-Dpekko.coordinated-shutdown.phases.actor-system-terminate.timeout=1h");
    try (var demo = DemoProcess.start(data, 0, options.toArray(String[]::new))) {
      var http = demo.http();
      demo.awaitLine(Pattern.compile(" p[123] leads, term \\d+$"));
      http.putWithRetries("/kv/seat-12A", "taken");
      var writes = IntStream.range(0, 50).mapToObj(i -> http.putAsync("/kv/k" + i, "x")).toList();
      writes.get(0).join();

      demo.terminate();

      assertThat(demo.awaitExit()).isEqualTo(EXIT_CODE_AFTER_SIGTERM);
      assertThat(demo.lines()).noneMatch(line -> line.matches(UNEXPECTED_OUTPUT));
    }
    try (var restarted = DemoProcess.start(data, 0, DemoProcess.LONG_TIMEOUTS)) {
      assertThat(restarted.http().get("/kv/seat-12A").is(200).text()).isEqualTo("taken");
    }
  }

  @Test
  @DisplayName("a port in use is reported in one line that says what to do")
  void portInUse() throws IOException {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var demo = DemoProcess.start(data, taken.getLocalPort())) {
      assertThat(demo.awaitExit()).isEqualTo(1);
      assertThat(demo.lines())
          .hasSize(2)
          .last()
          .asString()
          .startsWith("The demo can't start: it can't listen on 127.0.0.1:" + taken.getLocalPort())
          .contains("already in use", "--port ", "PEKKO_RAFT_PORT");
    }
  }

  @Test
  @DisplayName("two processes of the command node replicate a value")
  void nodes() {
    var cluster = "n1=127.0.0.1:%d,n2=127.0.0.1:%d".formatted(FreePorts.next(), FreePorts.next());
    try (var n1 = node("n1", cluster);
        var n2 = node("n2", cluster)) {
      n2.http().get("/").is(200);
      n1.http().putWithRetries("/kv/greeting", "hello");
      assertThat(n2.http().get("/kv/greeting").is(200).text()).isEqualTo("hello");
    }
  }

  private DemoProcess node(String id, String cluster) {
    return DemoProcess.of(
        List.of(DemoProcess.LONG_TIMEOUTS),
        List.of(
            "node",
            "--id=" + id,
            "--cluster=" + cluster,
            "--http=127.0.0.1:0",
            "--data=" + data.resolve(id)));
  }
}
