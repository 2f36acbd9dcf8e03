package io.pekkoraft.internal.core.transport.tls;

import java.nio.file.Path;
import java.security.cert.CertPathValidatorException;
import java.security.cert.Certificate;
import java.security.cert.PKIXCertPathChecker;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The certificates of {@code pekko-raft.tls.client-authority}, which must never admit a node or an
 * operator. The files are compared whenever they are read. They do not show that the nodes'
 * authority has signed the clients' one through an intermediate authority, so each handshake of a
 * node or an operator also checks the presented chain.
 */
@NullMarked
final class ClientAuthorities extends PKIXCertPathChecker {
  private final List<X509Certificate> certificates;

  ClientAuthorities(Path file) {
    this.certificates = PemFile.read(file).certificates();
  }

  List<X509Certificate> certificates() {
    return certificates;
  }

  void requireSeparateFrom(List<X509Certificate> ofNodes) {
    for (var own : certificates) {
      if (ofNodes.stream()
          .anyMatch(
              it -> it.getPublicKey().equals(own.getPublicKey()) || TlsFiles.hasSigned(it, own))) {
        throw new IllegalArgumentException(
            "pekko-raft.tls.client-authority names an authority that pekko-raft.tls.authority"
                + " trusts too, so a client could act as a node or an operator. Give the clients an"
                + " authority of their own. See docs/operations/security.md.");
      }
    }
  }

  @Override
  public void check(Certificate presented, Collection<String> unresolvedCriticalExtensions)
      throws CertPathValidatorException {
    if (certificates.stream().anyMatch(it -> TlsFiles.hasSigned(it, (X509Certificate) presented))) {
      throw new CertPathValidatorException(
          "The certificate is from pekko-raft.tls.client-authority, which admits only clients.");
    }
  }

  @Override
  public void init(boolean forward) {
    // The check has no state.
  }

  @Override
  public boolean isForwardCheckingSupported() {
    return true;
  }

  @Override
  public Set<String> getSupportedExtensions() {
    return Set.of();
  }
}
