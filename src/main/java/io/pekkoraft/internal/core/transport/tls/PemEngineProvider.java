package io.pekkoraft.internal.core.transport.tls;

import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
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
  /** The type of a DNS name among the subject alternative names (RFC 5280 §4.2.1.6). */
  private static final Integer DNS_NAME = 2;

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
    try {
      requireSameCluster(session);
      return Option.empty();
    } catch (SSLException e) {
      return Option.apply(e);
    }
  }

  private static void requireSameCluster(SSLSession session) throws SSLException {
    var otherNames = names(session.getPeerCertificates());
    var ownNames = names(session.getLocalCertificates());
    if (Collections.disjoint(otherNames, ownNames)) {
      throw new SSLPeerUnverifiedException(
          "The other node's certificate for "
              + otherNames
              + " has no subject name in common with this node's certificate for "
              + ownNames
              + ". Create the certificates of all nodes with the same cluster name.");
    }
  }

  /**
   * Returns the common name and the DNS subject alternative names of the first certificate in a
   * chain.
   */
  private static Set<String> names(Certificate[] chain) throws SSLException {
    var names = new HashSet<String>();
    var first = (X509Certificate) chain[0];
    try {
      for (var part : new LdapName(first.getSubjectX500Principal().getName()).getRdns()) {
        if (part.getType().equalsIgnoreCase("CN")) {
          names.add(part.getValue().toString());
        }
      }
      var alternatives = first.getSubjectAlternativeNames();
      if (alternatives != null) {
        alternatives.stream()
            .filter(name -> name.get(0).equals(DNS_NAME))
            .forEach(name -> names.add(name.get(1).toString()));
      }
    } catch (CertificateParsingException | InvalidNameException e) {
      throw new SSLException(
          "The names in the certificate of "
              + first.getSubjectX500Principal()
              + " can't be read. Replace the certificate.",
          e);
    }
    return names;
  }
}
