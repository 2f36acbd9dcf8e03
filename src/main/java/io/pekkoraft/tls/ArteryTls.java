package io.pekkoraft.tls;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Turns mutual TLS between nodes on, for a program that runs both with and without certificates.
 *
 * <pre>{@code
 * var system = ActorSystem.create(guardian, "shop", ArteryTls.configure(ConfigFactory.load()));
 * }</pre>
 */
@ApiMayChange
public final class ArteryTls {
  private ArteryTls() {}

  /**
   * Adds {@code include "pekko-raft-tls"} to a configuration if {@code pekko-raft.tls} names files
   * and {@code between-nodes} is on. Otherwise returns it unchanged.
   *
   * @throws IllegalArgumentException when the section {@code pekko-raft.tls} or a file that it
   *     names is invalid
   */
  public static Config configure(Config config) {
    var tls = TlsSettings.of(config).filter(TlsSettings::betweenNodes);
    if (tls.isEmpty()) {
      return config;
    }
    tls.get().files().context(); // Throws if a file is invalid.
    return ConfigFactory.parseResources(ArteryTls.class.getClassLoader(), "pekko-raft-tls.conf")
        .withFallback(config);
  }
}
