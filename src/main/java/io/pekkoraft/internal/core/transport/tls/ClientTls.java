package io.pekkoraft.internal.core.transport.tls;

import com.typesafe.config.Config;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import scala.Option;

/**
 * Mutual TLS between an outside client and a node. The node trusts {@code client-authority} on
 * these connections and nowhere else, so nothing that this authority signs can act as a node or an
 * operator. Creating a handshake may block, because the files are read again from time to time.
 */
@NullMarked
public final class ClientTls {
  private static final String AUTHORITY = "client-authority";

  private ClientTls() {}

  /**
   * Returns a node's side, or empty if no authority for clients is set.
   *
   * @throws IllegalArgumentException if a file is invalid, or the nodes do not use mutual TLS
   */
  public static Optional<Supplier<NodeTls.Handshake>> ofNode(
      Config config, Optional<NodeTls> betweenNodes) {
    var section = config.getConfig("pekko-raft.tls");
    if (section.getString(AUTHORITY).isBlank()) {
      return Optional.empty();
    }
    var own =
        TlsSettings.of(config)
            .filter(_ -> betweenNodes.filter(NodeTls::isMutual).isPresent())
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "pekko-raft.tls.client-authority needs this node's certificate in"
                        + " pekko-raft.tls, and mutual TLS between the nodes. Otherwise a client"
                        + " could connect as a node. See docs/operations/security.md."));
    var authority = TlsSettings.readableFile(section, AUTHORITY);
    var contexts =
        new TlsContexts(
            () -> own.files().loadTrusting(new ClientAuthorities(authority)),
            own.reloadInterval(),
            System::nanoTime);
    return Optional.of(() -> new NodeTls.Handshake(contexts.serverEngine(), _ -> Option.empty()));
  }

  /**
   * Returns a client's side, or empty if the client does not use TLS.
   *
   * @throws IllegalArgumentException if a file is invalid
   */
  public static Optional<Supplier<NodeTls.Handshake>> ofClient(Config config) {
    var cluster = config.getString("pekko-raft.tls.cluster-name");
    return TlsSettings.of(config)
        .filter(TlsSettings::betweenNodes)
        .map(own -> new TlsContexts(own.files()::load, own.reloadInterval(), System::nanoTime))
        .map(contexts ->
            () -> new NodeTls.Handshake(contexts.clientEngine(), it -> verifyNode(it, cluster)));
  }

  /** The authority may also sign for other services, and the address of a node can change. */
  private static Option<Throwable> verifyNode(SSLSession session, String cluster) {
    try {
      var names = PemEngines.names(session.getPeerCertificates());
      return names.contains(cluster)
          ? Option.empty()
          : Option.apply(
              new SSLPeerUnverifiedException(
                  "The node's certificate is for "
                      + names
                      + ", but not for "
                      + cluster
                      + " (pekko-raft.tls.cluster-name)."));
    } catch (SSLException e) {
      return Option.apply(e);
    }
  }
}
