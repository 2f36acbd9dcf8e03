package io.pekkoraft.internal.core.transport.tls;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The TLS settings of a node: the section {@code pekko-raft.tls} of {@code reference.conf}.
 *
 * @param files this node's certificate, its private key and the trusted authorities
 * @param clientAuthority the file with the authorities of outside clients, which may be missing
 * @param http whether the library's HTTP server for administration and monitoring uses TLS and
 *     requires client certificates
 * @param betweenNodes whether nodes are required to communicate over TLS with these files
 * @param reloadInterval the time after which the files are read again
 */
public record TlsSettings(
    TlsFiles files,
    Optional<Path> clientAuthority,
    boolean http,
    boolean betweenNodes,
    Duration reloadInterval) {

  private static final String SECTION = "pekko-raft.tls";

  /**
   * Reads the TLS settings. Returns empty if none of {@code certificate}, {@code private-key} and
   * {@code authority} is set.
   *
   * @param config the configuration of the actor system
   * @throws IllegalArgumentException if only some of the three files are configured, or if a file
   *     cannot be read
   * @throws IllegalStateException if the optional dependency {@code bcpkix} is not on the class
   *     path
   */
  public static Optional<TlsSettings> of(Config config) {
    var tls = config.getConfig(SECTION);
    var keys = List.of("certificate", "private-key", "authority");
    var missing = keys.stream().filter(key -> tls.getString(key).isBlank()).toList();
    if (missing.size() == keys.size()) {
      return Optional.empty();
    }
    if (!missing.isEmpty()) {
      throw new IllegalArgumentException(
          SECTION
              + " lacks the settings "
              + missing
              + ". Set all of certificate, private-key and authority, or none of them.");
    }
    OptionalDependency.BOUNCY_CASTLE.requireFor("Certificates");
    return Optional.of(
        new TlsSettings(
            new TlsFiles(
                readableFile(tls, "certificate"),
                readableFile(tls, "private-key"),
                readableFile(tls, "authority")),
            Optional.of(tls.getString("client-authority"))
                .filter(it -> !it.isBlank())
                .map(Path::of),
            tls.getBoolean("http"),
            tls.getBoolean("between-nodes"),
            InternalLimits.ofNode(config).tlsReloadInterval()));
  }

  /** Loads the files for the connections of nodes and operators. */
  TlsFiles.Loaded load() {
    return clientAuthority
        .map(ClientAuthorities::new)
        .map(files::loadExcluding)
        .orElseGet(files::load);
  }

  static Path readableFile(Config tls, String key) {
    var file = Path.of(tls.getString(key)).toAbsolutePath().normalize();
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IllegalArgumentException(
          SECTION + "." + key + " = " + file + ": the file does not exist or can't be read.");
    }
    return file;
  }
}
