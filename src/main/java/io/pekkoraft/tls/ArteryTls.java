package io.pekkoraft.tls;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Enables mutual TLS between nodes according to the settings in {@code pekko-raft.tls}. Use this
 * class in a program that must run both with and without certificates, and therefore cannot have a
 * fixed {@code include "pekko-raft-tls"} in its configuration.
 *
 * <pre>{@code
 * var system = ActorSystem.create(guardian, "shop", ArteryTls.configure(ConfigFactory.load()));
 * }</pre>
 */
@ApiMayChange
public final class ArteryTls {
  private ArteryTls() {}

  /**
   * Returns the configuration with TLS enabled for Artery, if {@code pekko-raft.tls} specifies the
   * certificate files and {@code pekko-raft.tls.between-nodes} is on. Otherwise returns the
   * configuration unchanged. To enable TLS, this method adds the settings of {@code
   * pekko-raft-tls.conf}, which take precedence over {@code config}.
   *
   * @throws IllegalArgumentException if {@code pekko-raft.tls} specifies only some of the files, if
   *     a file cannot be read, or if TLS is to be enabled and the content of a file is invalid
   */
  public static Config configure(Config config) {
    var tls = TlsSettings.of(config).filter(TlsSettings::betweenNodes);
    if (tls.isEmpty()) {
      return config;
    }
    // Load the files now, so that an invalid file causes an exception here.
    tls.get().files().context();
    return ConfigFactory.parseResources(ArteryTls.class.getClassLoader(), "pekko-raft-tls.conf")
        .withFallback(config);
  }
}
