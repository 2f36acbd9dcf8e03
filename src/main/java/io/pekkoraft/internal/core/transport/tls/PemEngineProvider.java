package io.pekkoraft.internal.core.transport.tls;

import java.time.Instant;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import scala.Option;

/**
 * An Artery {@link SSLEngineProvider} for mutual TLS with the PEM files that are configured under
 * {@code pekko-raft.tls}.
 *
 * <p>In addition to the usual validation of the certificate chain, the certificates of two nodes
 * must share a name, either as their common name (CN) or as a DNS subject alternative name. That
 * name serves as the name of the cluster. A certificate is not checked against the node's host name
 * or IP address, because the address of a node can change.
 */
public final class PemEngineProvider implements SSLEngineProvider {
  private final TlsContexts contexts;

  /** Creates the provider. Artery and {@link NodeTls} call this constructor through reflection. */
  public PemEngineProvider(ActorSystem system) {
    this.contexts =
        TlsSettings.of(system.settings().config())
            .map(TlsContexts::of)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "TLS is enabled, but no PEM files are configured. Set certificate,"
                        + " private-key and authority in pekko-raft.tls."));
  }

  Instant expiry() {
    return contexts.expiry();
  }

  @Override
  public SSLEngine createServerSSLEngine(String host, int port) {
    return contexts.serverEngine();
  }

  @Override
  public SSLEngine createClientSSLEngine(String host, int port) {
    return contexts.clientEngine();
  }

  @Override
  public Option<Throwable> verifyClientSession(String host, SSLSession session) {
    return verifyServerSession(host, session);
  }

  @Override
  public Option<Throwable> verifyServerSession(String host, SSLSession session) {
    return PemEngines.verify(session);
  }
}
