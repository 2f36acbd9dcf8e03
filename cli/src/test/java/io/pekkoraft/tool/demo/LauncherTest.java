package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LauncherTest {
  @Test
  @DisplayName(
      "if the port for health checks is in use, the error names that port and not the main port")
  void probesPortInUse() throws IOException {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var settings =
          Map.of(
              "pekko-raft.demo.host",
              "127.0.0.1",
              "pekko-raft.demo.port",
              0,
              "pekko-raft.http.probes-port",
              taken.getLocalPort());
      var kit =
          ActorTestKit.create(
              ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load("in-memory.conf")));
      try {
        var running = new Launcher.Running(Directives.reject(), "");
        assertThatThrownBy(() -> Launcher.ofDemo(kit.system()).start(() -> running))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageStartingWith("pekko-raft.http.probes-port = " + taken.getLocalPort())
            .hasMessageNotContaining("--port");
        assertThat(kit.system().getWhenTerminated()).isDone();
      } finally {
        kit.shutdownTestKit();
      }
    }
  }
}
