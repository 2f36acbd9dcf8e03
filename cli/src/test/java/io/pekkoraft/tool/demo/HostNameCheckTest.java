package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HostNameCheckTest {
  private final List<String> log = new ArrayList<>();
  private Duration waited = Duration.ZERO;

  private HostNameCheck resolvingAfter(Duration time) {
    return new HostNameCheck(
        host -> {
          if (waited.compareTo(time) < 0) {
            throw new UnknownHostException(host);
          }
        },
        duration -> waited = waited.plus(duration),
        log::add);
  }

  @Test
  @DisplayName("a node waits until its own host name resolves, and logs the wait once")
  void waitsUntilResolved() {
    resolvingAfter(Duration.ofSeconds(20)).await("n1.test");
    assertThat(waited).hasSeconds(20);
    assertThat(log).singleElement().asString().contains("n1.test", "does not resolve yet");
  }

  @Test
  @DisplayName("if the name never resolves, the start fails with a message that says what to do")
  void givesUp() {
    assertThatThrownBy(() -> resolvingAfter(Duration.ofDays(1)).await("n1.test"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("n1.test")
        .hasMessageContaining("pekko.remote.artery.bind.hostname");
    assertThat(waited).isEqualTo(HostNameCheck.TIMEOUT);
  }

  @Test
  @DisplayName("a node waits for its host name before it opens its port")
  void nodeWaitsBeforeBinding() {
    var tooLong = "x".repeat(64); // An invalid name, which never resolves.
    var node =
        new NodeArguments(
            PeerId.of("n1"),
            Map.of(PeerId.of("n1"), new HostPort(tooLong, 7401)),
            new HostPort("127.0.0.1", 0),
            Path.of("unused"),
            Optional.empty(),
            false,
            false);
    Thread.currentThread().interrupt(); // The first wait ends at once.
    assertThatThrownBy(() -> NodeProcess.start(node))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("waited for the host name " + tooLong);
    assertThat(Thread.interrupted()).isTrue();
  }
}
