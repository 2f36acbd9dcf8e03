package io.pekkoraft.internal.node.http;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.transport.tls.TlsContexts;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import io.pekkoraft.internal.node.http.AdminGuard.AdminToken;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The settings that control access to a server that {@link RaftHttp} starts. They are read from the
 * configuration sections {@code pekko-raft.http} and {@code pekko-raft.tls}.
 *
 * @param token the token that admin requests must present, or empty if no token is required
 * @param allowedHosts the host names that are accepted in the {@code Host} header, in addition to
 *     the loopback names and the host on which the server listens. The header is checked only if
 *     there is no token
 * @param tls the keys and certificates for HTTPS, or empty if connections are not encrypted
 * @param probesPort the port of a second server without TLS that serves only health checks and
 *     metrics, or 0 if there is no second server
 */
record HttpSettings(
    Optional<AdminToken> token,
    Set<String> allowedHosts,
    Optional<TlsContexts> tls,
    int probesPort) {
  private static final String SECTION = "pekko-raft.http";

  /**
   * Reads the settings from the configuration, including the files that it refers to.
   *
   * @throws IllegalArgumentException if a setting or a file is invalid
   */
  static HttpSettings of(Config config) {
    return new HttpSettings(
        tokenOf(config),
        Set.copyOf(config.getStringList(SECTION + ".allowed-hosts")),
        TlsSettings.of(config).filter(TlsSettings::http).map(TlsContexts::of),
        requireValidProbesPort(config.getInt(SECTION + ".probes-port")));
  }

  /**
   * Checks that an admin token is configured if other machines may be able to reach the server, and
   * returns these settings.
   *
   * @throws IllegalArgumentException if {@code host} is not a loopback address and there is no
   *     token
   */
  HttpSettings requireTokenUnlessLoopback(String host) {
    if (token.isEmpty() && !isLoopback(host)) {
      throw new IllegalArgumentException(
          "HTTP on "
              + host
              + " may be reachable from other machines, and every client could change the group."
              + " Set "
              + SECTION
              + ".admin-token or admin-token-file (`openssl rand -hex 32` creates a token), or"
              + " listen on 127.0.0.1.");
    }
    return this;
  }

  /**
   * Wraps a route so that it rejects requests whose {@code Host} header does not name this server.
   * This protects a server without an admin token against DNS rebinding (see {@link AllowedHosts}).
   * If an admin token is configured, returns the route unchanged.
   *
   * @param host the name or address on which the server listens
   */
  Route checkHost(String host, Route inner) {
    if (token.isPresent()) {
      return inner;
    }
    var names = new TreeSet<>(allowedHosts);
    names.add(host);
    return new AllowedHosts(names).around(inner);
  }

  private static boolean isLoopback(String host) {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException e) {
      // Treat an unknown name as not loopback, because it may later resolve to an address that
      // other machines can reach.
      return false;
    }
  }

  static Optional<AdminToken> tokenOf(Config config) {
    var http = config.getConfig(SECTION);
    var secret = http.getString("admin-token").strip();
    var file = http.getString("admin-token-file").strip();
    if (!secret.isEmpty() && !file.isEmpty()) {
      throw new IllegalArgumentException(
          SECTION + " has both admin-token and admin-token-file. Set only one of them.");
    }
    if (!file.isEmpty()) {
      return Optional.of(AdminToken.of(readTokenFile(Path.of(file))));
    }
    return secret.isEmpty() ? Optional.empty() : Optional.of(AdminToken.of(secret));
  }

  private static String readTokenFile(Path file) {
    try {
      // Use the String constructor, because Files.readString would throw on bytes that are not
      // UTF-8. AdminToken.of then rejects such a token with a clearer message.
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new IllegalArgumentException(
          SECTION
              + ".admin-token-file = "
              + file
              + " can't be read. Check the path and the permissions: "
              + e,
          e);
    }
  }

  private static int requireValidProbesPort(int port) {
    if (port < 0 || port > 65_535) {
      throw new IllegalArgumentException(
          SECTION
              + ".probes-port = "
              + port
              + ": it must be a port from 1 to 65535, or 0 for none.");
    }
    return port;
  }
}
