package io.pekkoraft.tls;

import com.typesafe.config.Config;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.annotation.InternalApi;

/**
 * Mutual TLS for the library's own TCP connections between nodes. As with {@link ArteryTls}, the
 * certificates of two nodes must have a subject name in common: the name of the cluster. Addresses
 * are not checked, because the address of a node can change.
 */
@InternalApi
public final class NodeTls {
  /** The type of a DNS name among the subject alternative names (RFC 5280 §4.2.1.6). */
  private static final Integer DNS_NAME = 2;

  private final TlsContexts contexts;

  private NodeTls(TlsContexts contexts) {
    this.contexts = contexts;
  }

  /**
   * Reads the certificate files that {@code pekko-raft.tls} names. Returns empty if it names none,
   * or if {@code between-nodes} is off.
   *
   * @param blocking an executor for blocking I/O, on which the files are reloaded
   * @throws IllegalArgumentException when a file is invalid
   */
  public static Optional<NodeTls> of(Config config, Executor blocking) {
    return TlsSettings.of(config)
        .filter(TlsSettings::betweenNodes)
        .map(settings -> new NodeTls(TlsContexts.of(settings, blocking)));
  }

  /** An engine for a connection from another node. */
  public SSLEngine serverEngine() {
    return contexts.serverEngine();
  }

  /** An engine for a connection to another node. */
  public SSLEngine clientEngine() {
    var engine = contexts.current().createSSLEngine();
    engine.setUseClientMode(true);
    return engine;
  }

  /**
   * Checks, after the handshake, that the other node belongs to the same cluster.
   *
   * @throws SSLException when the certificates of the two nodes have no subject name in common
   */
  public static void requireSameCluster(SSLSession session) throws SSLException {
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

  /** The common name and the alternative DNS names of the first certificate. */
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
