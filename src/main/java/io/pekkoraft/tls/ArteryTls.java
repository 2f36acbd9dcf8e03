package io.pekkoraft.tls;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Map;
import org.apache.pekko.annotation.InternalApi;

/** Configures Artery, Pekko's remoting, for mutual TLS. */
public final class ArteryTls {
  private static final String TRANSPORT = "pekko.remote.artery.transport";
  private static final String TLS = "tls-tcp";
  private static final String SSL_SETTINGS = "pekko.remote.artery.ssl.";

  private ArteryTls() {}

  /**
   * Adds Artery's TLS settings to the configuration of an actor system. If {@code pekko-raft.tls}
   * names certificate files and {@code between-nodes} is on, Artery's transport becomes {@code
   * tls-tcp}. Otherwise the configuration is returned unchanged.
   *
   * <p>With TLS, another node must present a certificate that a trusted authority has signed. That
   * certificate must share a subject name, the name of the cluster, with this node's certificate.
   * Addresses are not checked, because the address of a node can change.
   *
   * @throws IllegalArgumentException when the section {@code pekko-raft.tls} or a file that it
   *     names is invalid
   */
  public static Config configure(Config config) {
    return TlsSettings.of(config)
        .filter(TlsSettings::betweenNodes)
        .map(tls -> arterySettings(tls).withFallback(config))
        .orElse(config);
  }

  /**
   * Checks the configuration of an actor system: when {@code pekko-raft.tls} requires TLS between
   * nodes, Artery must use it.
   *
   * @throws IllegalArgumentException when Artery uses another transport
   */
  @InternalApi
  public static void requireConfigured(Config config) {
    var transport = config.getString(TRANSPORT);
    if (TlsSettings.of(config).filter(TlsSettings::betweenNodes).isPresent()
        && !transport.equalsIgnoreCase(TLS)) {
      throw new IllegalArgumentException(
          "pekko-raft.tls names certificates and pekko-raft.tls.between-nodes is on, but Artery"
              + " would not use TLS: "
              + TRANSPORT
              + " is "
              + transport
              + ". Create the actor system with the configuration that"
              + " io.pekkoraft.tls.ArteryTls.configure(config) returns, or set"
              + " pekko-raft.tls.between-nodes = off.");
    }
  }

  private static Config arterySettings(TlsSettings tls) {
    var files = tls.files();
    files.context(); // Throws if a file is invalid.
    return ConfigFactory.parseMap(
        Map.of(
            TRANSPORT,
            TLS,
            SSL_SETTINGS + "ssl-engine-provider",
            "org.apache.pekko.remote.artery.tcp.ssl.RotatingKeysSSLEngineProvider",
            SSL_SETTINGS + "rotating-keys-engine.cert-file",
            files.certificate().toString(),
            SSL_SETTINGS + "rotating-keys-engine.key-file",
            files.privateKey().toString(),
            SSL_SETTINGS + "rotating-keys-engine.ca-cert-file",
            files.authority().toString(),
            SSL_SETTINGS + "rotating-keys-engine.ssl-context-cache-ttl",
            TlsSettings.RELOAD_AFTER));
  }
}
