package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.transport.tls.TlsFiles;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.internal.node.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tls.Certificates;
import io.pekkoraft.tool.cli.Shell.Outcome;
import io.pekkoraft.tool.demo.KeyValue;
import io.pekkoraft.tool.demo.KeyValueRoute;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code ctl} against a server that requires a client certificate, and a token for changes.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class CtlTlsTest {
  private static final String TOKEN = "a-token-of-more-than-thirty-two-characters";

  @TempDir static Path directory;

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private TlsFiles alice;
  private String endpoint;

  @BeforeAll
  void serve() {
    var certificates = Certificates.in(directory, "--node", "n1=127.0.0.1", "--client", "alice");
    alice = certificates.of("alice");
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    certificates.settings("n1") + ", pekko-raft.http.admin-token = " + TOKEN)
                .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));
    RaftGroup group =
        RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
    var route =
        Directives.concat(KeyValueRoute.of(group), RaftRoutes.of(group, group.admin()::spawnPeer));
    var binding =
        RaftHttp.bind(kit.system(), "127.0.0.1", 0, route, KeyValueRoute.MAX_VALUE_BYTES)
            .toCompletableFuture()
            .join();
    endpoint = "https://127.0.0.1:" + binding.localAddress().getPort();
  }

  private Outcome asAlice(String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cacert", alice.authority().toString()));
    all.addAll(List.of("--cert", alice.certificate().toString()));
    all.addAll(List.of("--key", alice.privateKey().toString()));
    return Shell.run(
        new String[] {"ctl", "-e", endpoint, "--timeout", "60"}, all.toArray(String[]::new));
  }

  @Test
  @DisplayName("a client with a certificate lists the members without the admin token")
  void withCertificate() {
    assertThat(asAlice("members").exits(ExitCode.OK).out()).contains("p1");
  }

  @Test
  @DisplayName("a client with a certificate still needs the admin token to transfer leadership")
  void transferNeedsToken() throws Exception {
    assertThat(asAlice("transfer").exits(ExitCode.FAILED).err()).contains("--token");
    Shell.untilSuccess(() -> asAlice("transfer", "--token", TOKEN));
  }

  @Test
  @DisplayName("without a certificate, the error names the TLS options")
  void withoutCertificate() {
    var outcome = Shell.run("ctl", "-e", endpoint, "status").exits(ExitCode.NOT_REACHABLE);
    assertThat(outcome.err()).contains("--cacert", "--cert", "--key");
  }

  @Test
  @DisplayName("if a certificate file is missing, the error names the file")
  void missingFile() {
    var key = alice.privateKey().toString();
    var authority = alice.authority().toString();
    var outcome =
        Shell.run("ctl", "--cacert", authority, "--cert", "nowhere.crt", "--key", key, "status");
    assertThat(outcome.exits(ExitCode.FAILED).err()).contains("nowhere.crt");
  }
}
