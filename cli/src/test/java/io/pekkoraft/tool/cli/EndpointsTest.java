package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.pekkoraft.FullTier;
import io.pekkoraft.tool.cli.Endpoints.Response;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class EndpointsTest {
  private static final String NO_LEADER = "{\"status\": 503, \"detail\": \"no leader\"}";

  /** A response that no node has sent, so it leaves the outcome of the request unknown. */
  private static final String PROXY_PAGE = "<html>Sign in, please</html>";

  private final List<StubServer> servers = new ArrayList<>();

  /** The statuses of the responses, in the order of the requests. */
  private final List<Integer> sentStatuses = new ArrayList<>();

  @AfterEach
  void stopServers() {
    servers.forEach(StubServer::close);
  }

  private URI serve(int status, String content) throws IOException {
    var server =
        StubServer.start(
            () -> {
              sentStatuses.add(status);
              return status;
            },
            content);
    servers.add(server);
    return URI.create(server.endpoint());
  }

  record Result(Boolean done) {}

  private enum Method {
    GET,
    POST
  }

  private static Response<Result> send(Method method, URI... endpoints) {
    var nodes =
        new Endpoints(
            HttpClient.newHttpClient(),
            List.of(endpoints),
            Duration.ofSeconds(30),
            _ -> Optional.empty());
    return method == Method.GET ? nodes.get("/", Result.class) : nodes.post("/", "", Result.class);
  }

  private static int exitCodeOf(Method method, URI... endpoints) {
    return catchThrowableOfType(CommandException.class, () -> send(method, endpoints)).exitCode();
  }

  @Test
  @DisplayName("JSON of another type is not taken for the response of a node")
  void otherJson() throws IOException {
    for (var json : List.of("{}", "null", "[]", "{\"ok\": true}")) {
      assertThat(exitCodeOf(Method.POST, serve(200, json))).isEqualTo(ExitCode.UNKNOWN);
    }
  }

  @Test
  @DisplayName(
      "after an unknown outcome, a GET request is sent to the next endpoint, but a POST request is"
          + " not")
  void unknownOutcome() throws IOException {
    var proxy = serve(200, PROXY_PAGE);
    var node = serve(201, "{\"done\": true}");
    assertThat(exitCodeOf(Method.POST, proxy, node)).isEqualTo(ExitCode.UNKNOWN);
    assertThat(sentStatuses).containsExactly(200);
    assertThat(send(Method.GET, proxy, node).status()).isEqualTo(201);
  }

  @Test
  @DisplayName("a POST request that had no effect is sent to the next endpoint")
  void noEffect() throws IOException {
    var follower = serve(503, NO_LEADER);
    assertThat(send(Method.POST, follower, serve(201, "{\"done\": true}")).status()).isEqualTo(201);
  }

  @Test
  @DisplayName("if a POST request had no effect at any endpoint, the refusal is returned")
  void noEffectAnywhere() throws IOException {
    var follower = serve(503, NO_LEADER);
    assertThat(send(Method.POST, follower, follower).status()).isEqualTo(503);
  }

  @Test
  @DisplayName(
      "a change that one endpoint refused and another may have executed has an unknown outcome")
  void refusedAndUnknown() throws IOException {
    var follower = serve(503, NO_LEADER);
    var proxy = serve(200, PROXY_PAGE);
    assertThat(exitCodeOf(Method.POST, follower, proxy)).isEqualTo(ExitCode.UNKNOWN);
  }

  @Test
  @DisplayName(
      "a GET request changes nothing, so its refusal is returned even after an unknown outcome")
  void refusedRead() throws IOException {
    var follower = serve(503, NO_LEADER);
    var proxy = serve(200, PROXY_PAGE);
    assertThat(send(Method.GET, proxy, follower).status()).isEqualTo(503);
  }

  @Test
  @DisplayName("ctl offers no upgrade to HTTP/2, so it works whether or not a server has that on")
  void noUpgrade() throws IOException {
    var endpoint = serve(200, "{\"ids\": []}").toString();

    Shell.run("ctl", "-e", endpoint, "entities").exits(ExitCode.OK);

    assertThat(servers.get(0).lastHeaders().getFirst("Upgrade")).isNull();
  }
}
