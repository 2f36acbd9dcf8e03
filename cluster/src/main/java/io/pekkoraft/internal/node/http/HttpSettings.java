package io.pekkoraft.internal.node.http;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.TrustedNetwork;
import io.pekkoraft.internal.core.transport.tls.TlsContexts;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import io.pekkoraft.internal.node.http.AdminGuard.AdminToken;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.LoggerFactory;

/**
 * The settings that control access to a server that {@link RaftHttp} starts. They are read from the
 * configuration sections {@code pekko-raft.http} and {@code pekko-raft.tls}.
 *
 * @param token the token that admin requests must present, or empty if the node could not create
 *     one
 * @param hasConfiguredToken false if the node uses {@link AdminSecret#localFile}
 * @param isNetworkTrusted see {@link TrustedNetwork}
 * @param allowedHosts the host names that are accepted in the {@code Host} header, in addition to
 *     the loopback names and the host on which the server listens. See {@link #checkHost}
 * @param tls the keys and certificates for HTTPS, or empty if connections are not encrypted
 * @param probesPort the port of a second server without TLS that serves only health checks and
 *     metrics, or 0 if there is no second server
 */
record HttpSettings(
    Optional<AdminToken> token,
    boolean hasConfiguredToken,
    boolean isNetworkTrusted,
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
        secretOf(config).map(AdminToken::of),
        configuredSecretOf(config).isPresent(),
        TrustedNetwork.isDeclared(config),
        Set.copyOf(config.getStringList(SECTION + ".allowed-hosts")),
        TlsSettings.of(config).filter(TlsSettings::http).map(TlsContexts::of),
        requireValidProbesPort(config.getInt(SECTION + ".probes-port")));
  }

  /**
   * Checks that the server may listen on {@code host}, and returns these settings.
   *
   * @throws IllegalArgumentException if the token would cross an untrusted network in clear text
   */
  HttpSettings requireClosed(String host) {
    if (tls.isEmpty() && !isNetworkTrusted && !isLoopback(host)) {
      throw new IllegalArgumentException(
          "HTTP would listen on "
              + host
              + " without TLS, so the admin token and the data could be read on the network. Set"
              + " the files in pekko-raft.tls as docs/operations/security.md describes, or listen"
              + " on 127.0.0.1. "
              + TrustedNetwork.ADVICE);
    }
    return this;
  }

  /**
   * Wraps a route so that it rejects requests whose {@code Host} header does not name this server.
   * This protects the routes that need no token against DNS rebinding (see {@link AllowedHosts}).
   * If the server is set up for other machines, with a token or an address, returns the route
   * unchanged.
   *
   * @param host the name or address on which the server listens
   */
  Route checkHost(String host, Route inner) {
    if (hasConfiguredToken || !isLoopback(host)) {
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

  /**
   * Returns the configured token, or else the local one. If the local file cannot be created, as on
   * a read-only file system, the result is empty, so that health checks and metrics still work.
   */
  static Optional<String> secretOf(Config config) {
    return configuredSecretOf(config).or(HttpSettings::localSecret);
  }

  private static Optional<String> localSecret() {
    var file = AdminSecret.localFile();
    try {
      return Optional.of(AdminSecret.readOrCreate(file));
    } catch (IOException e) {
      LoggerFactory.getLogger(HttpSettings.class)
          .warn(
              "All admin requests are rejected, because the admin token in {} can't be created or"
                  + " read ({}). Set {}.admin-token-file.",
              file,
              e,
              SECTION);
      return Optional.empty();
    }
  }

  private static Optional<String> configuredSecretOf(Config config) {
    var http = config.getConfig(SECTION);
    var secret = http.getString("admin-token").strip();
    var file = http.getString("admin-token-file").strip();
    if (!secret.isEmpty() && !file.isEmpty()) {
      throw new IllegalArgumentException(
          SECTION + " has both admin-token and admin-token-file. Set only one of them.");
    }
    if (!file.isEmpty()) {
      return Optional.of(readTokenFile(Path.of(file)));
    }
    return secret.isEmpty()
        ? Optional.empty()
        : Optional.of(AdminSecret.parse(secret, SECTION + ".admin-token"));
  }

  private static String readTokenFile(Path file) {
    try {
      return AdminSecret.read(file);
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
