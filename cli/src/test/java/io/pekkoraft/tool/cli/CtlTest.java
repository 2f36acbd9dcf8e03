package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.internal.node.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.cli.Shell.Outcome;
import io.pekkoraft.tool.demo.KeyValue;
import io.pekkoraft.tool.demo.KeyValueRoute;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code ctl} against an HTTP server with a key-value store of three peers. */
@FullTier
class CtlTest {
  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private String endpoint;
  private RaftGroup group;

  @BeforeEach
  void serve() {
    kit = ActorTestKit.create("ctl", ConfigFactory.load("in-memory-long-timeouts.conf"));
    group = RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
    var node =
        Directives.concat(KeyValueRoute.of(group), RaftRoutes.of(group, group.admin()::spawnPeer));
    var route = Directives.concat(node, Directives.pathPrefix("raft-a", () -> node));
    var binding =
        RaftHttp.bind(kit.system(), "127.0.0.1", 0, route, KeyValueRoute.MAX_VALUE_BYTES)
            .toCompletableFuture()
            .join();
    endpoint = "http://127.0.0.1:" + binding.localAddress().getPort();
  }

  private Outcome ctl(String... arguments) {
    return Shell.run(new String[] {"ctl", "--endpoint", endpoint, "--timeout", "60"}, arguments);
  }

  private KeyValue.Value write() {
    return group.propose(new KeyValue.Put("x", "y")).toCompletableFuture().join();
  }

  private static String unusedEndpoint() {
    return "http://127.0.0.1:" + FreePorts.next();
  }

  @Test
  @DisplayName("a node without entities has no placement, and the error says so")
  void reportsMissingPlacement() {
    assertThat(ctl("placement").exits(ExitCode.FAILED).err()).contains("does not report");
    assertThat(ctl("drain", "n1").exits(ExitCode.FAILED).err()).contains("does not report");
  }

  @Test
  @DisplayName("a node behind a proxy is reached under the path prefix of its endpoint")
  void usesPathPrefixOfEndpoint() {
    for (var prefix : List.of("/raft-a", "/raft-a/")) {
      Shell.run("ctl", "-e", endpoint + prefix, "members").exits(ExitCode.OK);
      Shell.run("ctl", "-e", endpoint + prefix, "status").exits(ExitCode.OK);
    }
  }

  @ParameterizedTest
  @DisplayName(
      "a response from a server that is not a Pekko Raft node counts as neither success nor"
          + " rejection")
  @ValueSource(ints = {200, 204, 302, 404, 503})
  void distrustsOtherServer(int status) throws IOException {
    var page = status == 204 ? "" : "<html>Sign in, please</html>";
    try (var server = StubServer.start(() -> status, page)) {
      var otherEndpoint = server.endpoint();
      for (var read : List.of("status", "members", "explain", "placement")) {
        var outcome = Shell.run(new String[] {"ctl", "-e", otherEndpoint}, read.split(" "));
        assertThat(outcome.exits(ExitCode.NOT_REACHABLE).err())
            .contains("does not come from a Pekko Raft");
      }
      Shell.run("ctl", "-e", otherEndpoint + "," + endpoint, "status").exits(ExitCode.OK);
      for (var change : List.of("transfer", "snapshot -g kv")) {
        Shell.run(new String[] {"ctl", "-e", otherEndpoint}, change.split(" "))
            .exits(ExitCode.UNKNOWN);
      }
    }
  }

  @Test
  @DisplayName("a command fails when its output can't be written")
  void failsWhenOutputCannotBeWritten() {
    var fullDisk =
        new OutputStream() {
          private int freeBytes = 100;

          @Override
          public void write(int singleByte) throws IOException {
            if (freeBytes-- <= 0) {
              throw new IOException("No space left on device");
            }
          }
        };
    var watch = Shell.run(fullDisk, "ctl", "-e", endpoint, "watch", "-i", "50");
    assertThat(watch.exits(ExitCode.NO_OUTPUT).err()).contains("No space left");
    Shell.run(fullDisk, "ctl", "-e", endpoint, "members").exits(ExitCode.NO_OUTPUT);
    Shell.run(fullDisk, "--help").exits(ExitCode.NO_OUTPUT);
  }

  @Test
  @DisplayName("the status has a line for each peer and names the leader")
  void printsStatusOfEachPeer() {
    write();
    var table = ctl("status").exits(ExitCode.OK);
    assertThat(table.out().lines().toList())
        .as("a summary, the headings and three peers")
        .hasSize(5);
    assertThat(table.out()).contains("Group kv: p", "PEER", "leader", "follower", "p1", "p2", "p3");

    var json = ctl("status", "--json").exits(ExitCode.OK).json();
    assertThat(json.get("peers").size()).isEqualTo(3);
    var leader = json.get("leader").asText();
    assertThat(json.get("peers").get(leader).get("role").asText()).isEqualTo("LEADER");
  }

  @Test
  @DisplayName("watch prints the status as often as --count says")
  void watchRepeatsCountTimes() {
    assertThat(ctl("watch", "-n", "2", "-i", "50", "--json").exits(ExitCode.OK).out().lines())
        .hasSize(2);
  }

  @Test
  @DisplayName("explain names the leader of a group that makes progress")
  void explainNamesLeader() {
    write();
    assertThat(ctl("explain").exits(ExitCode.OK).out()).contains(" (LEADER)");
    assertThat(ctl("explain", "--json").exits(ExitCode.OK).json().get("progressing").asBoolean())
        .isTrue();
  }

  @Test
  @DisplayName("an entry is skipped only with --yes, in the named group, if no peer has applied it")
  void refusesSkipUnlessConfirmedAndSafe() {
    write();
    assertThat(ctl("skip-entry", "kv", "2").exits(ExitCode.FAILED).err()).contains("--yes");
    assertThat(ctl("skip-entry", "other", "2", "--yes").exits(ExitCode.FAILED).err())
        .contains("kv");
    assertThat(ctl("skip-entry", "kv", "2", "--yes").exits(ExitCode.FAILED).err())
        .contains("has applied the entry at index 2");
    assertThat(write().text()).contains("y");
  }

  @Test
  @DisplayName("if an endpoint is unreachable, the next one is tried")
  void triesNextEndpoint() {
    var unreachable = unusedEndpoint();
    Shell.run("ctl", "-e", unreachable + "," + endpoint, "members").exits(ExitCode.OK);
    Shell.run("ctl", "-e", unreachable, "-e", endpoint, "members").exits(ExitCode.OK);
  }

  @Test
  @DisplayName("if no endpoint is reachable, the error names them, the cause, and --endpoint")
  void reportsUnreachableEndpoints() {
    var unreachable = unusedEndpoint();
    var refused = Shell.run("ctl", "-e", unreachable, "transfer").exits(ExitCode.NOT_REACHABLE);
    assertThat(refused.err()).contains(unreachable, "connection refused", "--endpoint");
    var unresolved = Shell.run("ctl", "-e", "http://nowhere.invalid:1", "status");
    assertThat(unresolved.exits(ExitCode.NOT_REACHABLE).err()).contains("unknown host");
  }

  @Test
  @DisplayName(
      "after a timeout the outcome of a change is unknown, and a read reports the node as"
          + " unreachable")
  void reportsTimeouts() throws IOException {
    try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      var otherEndpoint = "http://127.0.0.1:" + silent.getLocalPort();
      var change = Shell.run("ctl", "-e", otherEndpoint, "--timeout", "1", "transfer");
      assertThat(change.exits(ExitCode.UNKNOWN).err())
          .contains("Check the current state before you repeat the command");
      Shell.run("ctl", "-e", otherEndpoint, "--timeout", "1", "status")
          .exits(ExitCode.NOT_REACHABLE);
    }
  }

  @Test
  @DisplayName("invalid, incomplete and contradictory options are usage errors")
  void rejectsInvalidOptions() {
    Shell.run("ctl", "-e", "127.0.0.1:8080", "status").exits(ExitCode.USAGE);
    Shell.run("ctl", "--timeout", "0", "status").exits(ExitCode.USAGE);
    Shell.run("ctl", "--cert", "x.pem", "status").exits(ExitCode.USAGE);
    Shell.run("ctl", "watch", "--interval", "0").exits(ExitCode.USAGE);
    Shell.run("ctl", "watch", "--count", "-1").exits(ExitCode.USAGE);
    Shell.run("ctl", "-e", "http://me:secret@127.0.0.1:8080", "status").exits(ExitCode.USAGE);
    Shell.run("ctl").exits(ExitCode.USAGE);
  }
}
