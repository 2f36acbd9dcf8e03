package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.node.http.AdminSecret;
import io.pekkoraft.internal.node.http.ListenerToken;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests how {@code ctl} reads the admin token, and that it prints no secret. */
class SecretsTest {
  private static final String TOKEN = "0123456789abcdef0123";
  private static final String PROBLEM = "{\"status\": STATUS, \"detail\": \"No.\"}";

  @Test
  @DisplayName("white space and a byte order mark around the token are ignored")
  void stripsToken() throws IOException {
    try (var node = StubServer.start(() -> 404, PROBLEM)) {
      for (var saved : List.of(TOKEN + "\n", " " + TOKEN + "\r\n", "\uFEFF" + TOKEN)) {
        var outcome = Shell.run("ctl", "-e", node.endpoint(), "--token", saved, "members");
        assertThat(outcome.err()).doesNotContain(TOKEN);
        assertThat(node.lastHeaders().get("Authorization")).containsExactly("Bearer " + TOKEN);
      }
    }
  }

  @Test
  @DisplayName("an invalid token, or a password in an endpoint, is rejected but not printed")
  void printsNoSecret() throws IOException {
    try (var node = StubServer.start(() -> 404, PROBLEM)) {
      var twoLines = Shell.run("ctl", "-e", node.endpoint(), "--token", TOKEN + "\nx", "members");
      assertThat(twoLines.err()).doesNotContain(TOKEN).contains("may only have letters");
      for (var endpoint :
          List.of(
              node.endpoint().replace("//", "//ann:" + TOKEN + "@"),
              node.endpoint() + "/#token=" + TOKEN)) {
        assertThat(Shell.run("ctl", "-e", endpoint, "members").exits(ExitCode.USAGE).err())
            .doesNotContain(TOKEN)
            .contains("is not an endpoint");
      }
    }
  }

  @Test
  @DisplayName("a port on this machine where no node of this user listens receives no token")
  void otherListener() throws IOException {
    var lasting = AdminSecret.readOrCreate(AdminSecret.localFile());
    try (var other = StubServer.start(() -> 401, PROBLEM)) {
      var outcome = Shell.run("ctl", "-e", other.endpoint(), "members");

      // A node of another test may have used the port, and left its expired token.
      assertThat(String.valueOf(other.lastHeaders().get("Authorization"))).doesNotContain(lasting);
      assertThat(outcome.err()).contains("export PEKKO_RAFT_ADMIN_TOKEN=");
    }
  }

  @Test
  @DisplayName("the token that ctl finds for a node is valid only at that node's address")
  void tokenOfListener() throws Exception {
    var kit = ActorTestKit.create(ConfigFactory.load());
    var loopback = InetAddress.ofLiteral("127.0.0.1");
    int port;
    try {
      port = await(RaftManagement.bind(kit.system(), "127.0.0.1", 0)).localAddress().getPort();
      var other = await(RaftManagement.bind(kit.system(), "127.0.0.1", 0)).localAddress().getPort();
      var token = ListenerToken.find(loopback, port).orElseThrow();

      assertThat(Shell.run("ctl", "-e", "http://127.0.0.1:" + port, "snapshot").err())
          .contains("No group has started");
      assertThat(
              Shell.run("ctl", "-e", "http://127.0.0.1:" + other, "--token", token, "snapshot")
                  .err())
          .contains("needs the admin token");
      assertThat(ListenerToken.find(InetAddress.ofLiteral("127.0.0.2"), port)).isEmpty();
    } finally {
      kit.shutdownTestKit();
    }
    assertThat(ListenerToken.find(loopback, port)).isEmpty();
  }
}
