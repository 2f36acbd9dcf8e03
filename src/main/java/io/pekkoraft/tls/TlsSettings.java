package io.pekkoraft.tls;

import com.typesafe.config.Config;
import io.pekkoraft.internal.util.OptionalDependency;
import io.pekkoraft.internal.util.SettingsReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The section {@code pekko-raft.tls}, see {@code reference.conf}.
 *
 * @param files this node's certificate, its private key and the trusted authorities
 * @param http whether HTTP uses TLS and requires client certificates
 * @param betweenNodes whether nodes communicate over TLS
 * @param reloadAfter the time after which the files are read again; at least 1 s
 */
public record TlsSettings(
    TlsFiles files, boolean http, boolean betweenNodes, Duration reloadAfter) {
  private static final String SECTION = "pekko-raft.tls";

  public TlsSettings {
    if (reloadAfter.compareTo(Duration.ofSeconds(1)) < 0) {
      throw new IllegalArgumentException(
          SECTION
              + ".reload-after = "
              + SettingsReader.text(reloadAfter)
              + ": it must be at least 1 s.");
    }
  }

  /**
   * Reads the settings; empty when no file is configured.
   *
   * @param config the configuration of the actor system
   * @throws IllegalArgumentException when only some of the files are configured, one can't be read,
   *     or {@code reload-after} is out of range
   * @throws IllegalStateException if {@code pekko-pki} is missing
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
              + " has no "
              + missing
              + ". Set certificate, private-key and authority, or none.");
    }
    OptionalDependency.PEKKO_PKI.requireFor("Certificates");
    return Optional.of(
        new TlsSettings(
            new TlsFiles(
                readable(tls, "certificate"),
                readable(tls, "private-key"),
                readable(tls, "authority")),
            tls.getBoolean("http"),
            tls.getBoolean("between-nodes"),
            tls.getDuration("reload-after")));
  }

  private static Path readable(Config tls, String key) {
    var file = Path.of(tls.getString(key)).toAbsolutePath().normalize();
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IllegalArgumentException(
          SECTION + "." + key + " = " + file + ": the file does not exist or can't be read.");
    }
    return file;
  }
}
