package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.transport.tls.TlsFiles;
import io.pekkoraft.internal.node.http.AdminSecret;
import io.pekkoraft.internal.node.http.ListenerToken;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

/**
 * The base class of the commands that send requests to the HTTP interface of running nodes. It
 * defines the options for the endpoints, the timeout, the admin token, TLS and JSON output, and
 * creates the {@link Endpoints} client from them.
 */
abstract class HttpCommand extends CliCommand {
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration MAX_CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private static final String DEFAULT_ENDPOINT = "http://127.0.0.1:8080";

  @Option(
      names = {"-e", "--endpoint"},
      paramLabel = "URL",
      split = ",",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:PEKKO_RAFT_ENDPOINTS:-" + DEFAULT_ENDPOINT + "}",
      description =
          "The HTTP URLs of the nodes, which are tried in order. Default: the environment variable"
              + " PEKKO_RAFT_ENDPOINTS, or http://127.0.0.1:8080.")
  private List<String> endpoints = new ArrayList<>();

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      scope = ScopeType.INHERIT,
      description =
          "Time to wait for each node, in seconds. Default: 10, but 30 for snapshot, skip-entry and"
              + " changes of the placement, and 75 for membership changes, set-address and"
              + " repair-state.")
  private Long timeoutSeconds;

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:PEKKO_RAFT_ADMIN_TOKEN}",
      showDefaultValue = Visibility.NEVER,
      description =
          "The admin token, which is needed to read entities, events and view rows, and for all"
              + " changes. Prefer the environment variable PEKKO_RAFT_ADMIN_TOKEN, because other"
              + " users can see the command line. Not needed for the HTTP port of a node that this"
              + " user runs on this machine without a configured token.")
  private String token;

  @Option(
      names = "--cacert",
      paramLabel = "PEM",
      scope = ScopeType.INHERIT,
      description = "CA certificate that signed the nodes' certificates.")
  private Path caCertificate;

  @Option(
      names = "--cert",
      paramLabel = "PEM",
      scope = ScopeType.INHERIT,
      description = "Client certificate.")
  private Path certificate;

  @Option(
      names = "--key",
      paramLabel = "PEM",
      scope = ScopeType.INHERIT,
      description = "Private key of the client certificate.")
  private Path privateKey;

  @Option(names = "--json", scope = ScopeType.INHERIT, description = "Prints JSON.")
  private boolean json;

  /**
   * The HTTP clients, by their default timeout. They are cached so that a command that sends many
   * requests reuses its connections.
   */
  private final Map<Duration, Endpoints> endpointsByTimeout = new HashMap<>();

  boolean isJson() {
    return json;
  }

  /** Prints an item as JSON on a single line. */
  void printJson(Object item) {
    println(AdminJson.tree(item).toString());
  }

  /**
   * Prints a result as JSON if {@code --json} was given, and as text otherwise.
   *
   * @param printText prints the result as text
   * @return {@link ExitCode#OK}, which the subcommand can return as its exit code
   */
  int show(Object result, Runnable printText) {
    if (json) {
      // Jackson leaves some control characters unescaped. Their Java escapes are valid JSON.
      AdminJson.tree(result).toPrettyString().lines().forEach(this::println);
    } else {
      printText.run();
    }
    return ExitCode.OK;
  }

  Endpoints endpoints() {
    return endpoints(DEFAULT_TIMEOUT);
  }

  /**
   * Returns the client that sends requests to the configured nodes.
   *
   * @param defaultTimeout the time to wait for each node if {@code --timeout} was not given
   */
  Endpoints endpoints(Duration defaultTimeout) {
    return endpointsByTimeout.computeIfAbsent(defaultTimeout, this::newEndpoints);
  }

  private Endpoints newEndpoints(Duration defaultTimeout) {
    var requestTimeout = timeoutSeconds == null ? defaultTimeout : validTimeout(timeoutSeconds);
    // Use HTTP/1.1. By default the JDK offers an upgrade to HTTP/2, which causes some servers to
    // fail a request that has a body.
    var client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(min(requestTimeout, MAX_CONNECT_TIMEOUT));
    if (Stream.of(caCertificate, certificate, privateKey).anyMatch(file -> file != null)) {
      client.sslContext(sslContext());
    }
    return new Endpoints(client.build(), uris(), requestTimeout, this::tokenFor);
  }

  private Optional<String> tokenFor(URI endpoint) {
    if (token != null && !token.isBlank()) {
      return Optional.of(AdminSecret.parse(token, "--token or PEKKO_RAFT_ADMIN_TOKEN"));
    }
    try {
      var defaultPort = "https".equals(endpoint.getScheme()) ? 443 : 80;
      return ListenerToken.find(
          InetAddress.getByName(endpoint.getHost()),
          endpoint.getPort() < 0 ? defaultPort : endpoint.getPort());
    } catch (IOException _) {
      // The request reports an unknown host, or that it needs a token. The status needs none.
      return Optional.empty();
    }
  }

  private SSLContext sslContext() {
    if (Stream.of(caCertificate, certificate, privateKey).anyMatch(file -> file == null)) {
      throw usageError("--cacert, --cert and --key must be given together.");
    }
    return new TlsFiles(certificate, privateKey, caCertificate).context();
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private Duration validTimeout(long seconds) {
    if (seconds < 1 || seconds > 86_400) {
      throw usageError("--timeout must be from 1 to 86400 seconds, but was " + seconds + ".");
    }
    return Duration.ofSeconds(seconds);
  }

  /**
   * Returns the URIs of the endpoints. Blank entries are ignored, so an empty {@code
   * PEKKO_RAFT_ENDPOINTS} selects the default endpoint.
   */
  private List<URI> uris() {
    var uris = endpoints.stream().filter(text -> !text.isBlank()).map(this::parseEndpoint).toList();
    return uris.isEmpty() ? List.of(URI.create(DEFAULT_ENDPOINT)) : uris;
  }

  private URI parseEndpoint(String text) {
    try {
      var uri = URI.create(text.strip());
      if (List.of("http", "https").contains(String.valueOf(uri.getScheme()))
          && uri.getHost() != null
          && Stream.of(uri.getRawUserInfo(), uri.getRawQuery(), uri.getRawFragment())
              .allMatch(part -> part == null)) {
        return uri;
      }
    } catch (IllegalArgumentException e) {
      // Fall through to the usage error below.
    }
    throw usageError(
        "\""
            // Omit the parts that may be a password or a token.
            + text.replaceFirst("(?s)^(\\w+://)?.*@", "$1...@")
                .replaceFirst("(?s)([?#]).+", "$1...")
            + "\" is not an endpoint. Endpoints look like http://127.0.0.1:8080 or"
            + " https://proxy.example/prefix, without user, query or fragment.");
  }

  private ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
