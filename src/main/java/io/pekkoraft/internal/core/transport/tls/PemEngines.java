package io.pekkoraft.internal.core.transport.tls;

import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.NullMarked;
import scala.Option;

/**
 * Mutual TLS with the PEM files of {@code pekko-raft.tls}, under the rules that {@link
 * PemEngineProvider} describes. Unlike that class, this one needs no class of Pekko's remoting.
 */
@NullMarked
record PemEngines(TlsContexts contexts) implements TlsEngines {
  /** The type of a DNS name among the subject alternative names (RFC 5280 §4.2.1.6). */
  private static final Integer DNS_NAME = 2;

  @Override
  public NodeTls.Handshake inbound() {
    return new NodeTls.Handshake(contexts.serverEngine(), PemEngines::verify);
  }

  @Override
  public NodeTls.Handshake outbound(Address node) {
    return new NodeTls.Handshake(contexts.clientEngine(), PemEngines::verify);
  }

  @Override
  public Optional<Instant> expiry() {
    return Optional.of(contexts.expiry());
  }

  /** Returns an error unless the certificates of both nodes share a name. */
  static Option<Throwable> verify(SSLSession session) {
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
  static Set<String> names(Certificate[] chain) throws SSLException {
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
