package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeArgumentsTest {
  private static NodeArguments parse(String id, String cluster, String http) {
    return new NodeArguments(
        PeerId.of(id),
        NodeArguments.parseCluster(cluster),
        HostPort.parse("--http", http, 0),
        Path.of("data"),
        Optional.empty(),
        false,
        false);
  }

  @Test
  @DisplayName("--cluster is parsed into node ids and addresses, which may be IPv6")
  void parsesCluster() {
    var parsed = parse("n2", "n1=127.0.0.1:7401, n2=[::1]:7402", "127.0.0.1:0");
    assertThat(parsed.cluster()).containsOnlyKeys(PeerId.of("n1"), PeerId.of("n2"));
    assertThat(parsed.cluster().get(PeerId.of("n2"))).hasToString("[::1]:7402");
    assertThat(parsed.http().port()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "n9 | n1=127.0.0.1:7401 | 127.0.0.1:8401 | --id n9 is not in --cluster",
        "n1 | n1=127.0.0.1 | 127.0.0.1:8401 | host:port",
        "n1 | n1=127.0.0.1:0 | 127.0.0.1:8401 | from 1 to 65535",
        "n1 | n1=127.0.0.1:70000 | 127.0.0.1:8401 | host:port",
        "n1 | 127.0.0.1:7401 | 127.0.0.1:8401 | id=host:port",
        "n1 | n1=127.0.0.1:7401,n1=127.0.0.1:7402 | 127.0.0.1:8401 | contains n1 twice",
        "n1 | n1=127.0.0.1:7401,n2=127.0.0.1:7401 | 127.0.0.1:8401 | contains 127.0.0.1:7401 twice",
        "n1 | n1=127.0.0.1:7401 | 8401 | --http",
        "n!1 | n1=127.0.0.1:7401 | 127.0.0.1:8401 | A peer id must have 1 to 64"
      })
  @DisplayName("invalid arguments are rejected with a message that says what is wrong")
  void rejectsInvalidArguments(String id, String cluster, String http, String message) {
    assertThatThrownBy(() -> parse(id, cluster, http))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }
}
