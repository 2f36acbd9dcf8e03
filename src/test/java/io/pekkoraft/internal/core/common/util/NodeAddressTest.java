package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeAddressTest {
  private static Address configured(String tcp, String provider) {
    var config =
        ConfigFactory.parseString(
                "pekko-raft.node.tcp { " + tcp + " }, pekko.actor.provider = " + provider)
            .withFallback(ConfigFactory.defaultReference());
    return NodeAddress.configured("shop", config).orElseThrow();
  }

  @ParameterizedTest
  @DisplayName("the address consists of the name of the system, the host and the port")
  @CsvSource(
      delimiter = '|',
      value = {
        "port = 7401 | raft://shop@127.0.0.1:7401",
        "port = 1, hostname = localhost, bind-port = 2 | raft://shop@localhost:1",
        "port = 7401, hostname = \"::1\" | raft://shop@[::1]:7401"
      })
  void valid(String tcp, String expected) {
    assertThat(configured(tcp, "local")).isEqualTo(NodeAddress.parse(expected));
  }

  @ParameterizedTest
  @DisplayName("invalid settings are rejected by name")
  @CsvSource(
      delimiter = '|',
      value = {
        "port = 0 | local | tcp.port = 0",
        "port = 65536 | local | tcp.port = 65536",
        "port = 1, hostname = 0.0.0.0 | local | bind-hostname",
        "port = 1, hostname = \"a b\" | local | tcp.hostname = a b",
        "hostname = localhost | remote | has no effect without",
        "port = 1 | cluster | Pekko Cluster"
      })
  void invalid(String tcp, String provider, String expected) {
    assertThatThrownBy(() -> configured(tcp, provider)).hasMessageContaining(expected);
  }

  @ParameterizedTest
  @DisplayName("a text without a system, a host or a valid port is no address")
  @ValueSource(
      strings = {"", "localhost:1", "raft://shop", "raft://localhost:1", "raft://a@localhost:0"})
  void unparsable(String text) {
    assertThatThrownBy(() -> NodeAddress.parse(text))
        .hasMessageContaining("raft://SYSTEM@HOST:PORT");
  }
}
