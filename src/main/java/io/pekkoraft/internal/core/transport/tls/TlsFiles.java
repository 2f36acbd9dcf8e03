package io.pekkoraft.internal.core.transport.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * The paths of the PEM files of a TLS server or client. This record also reads and validates the
 * files, and builds an {@link SSLContext} from them.
 *
 * @param certificate the file with the server's or client's own certificate, followed by any
 *     intermediate certificates
 * @param privateKey the file with the private key of that certificate
 * @param authority the file with the certificates of the trusted certificate authorities
 */
public record TlsFiles(Path certificate, Path privateKey, Path authority) {
  /**
   * The empty password of the key stores, which need no protection because they exist only in
   * memory.
   */
  private static final char[] NO_PASSWORD = {};

  /**
   * Reads the files, and creates a TLS context that presents the certificate and trusts the
   * authorities.
   *
   * @throws IllegalArgumentException when a file can't be read or has the wrong content, or the
   *     certificate has expired or is not valid yet; the message does not contain the private key
   */
  public SSLContext context() {
    return load().context();
  }

  /**
   * The result of reading the PEM files.
   *
   * @param expiry the earliest expiry time among the certificates of the chain and the authority
   *     that signed the chain
   */
  record Loaded(SSLContext context, Instant expiry) {}

  Loaded load() {
    return load(authorities(), Optional.empty());
  }

  /** Loads the files for connections of nodes and operators, which admit no outside client. */
  Loaded loadExcluding(ClientAuthorities clients) {
    var authorities = authorities();
    clients.requireSeparateFrom(authorities);
    return load(authorities, Optional.of(clients));
  }

  /** Loads the files for connections of outside clients. */
  Loaded loadTrusting(ClientAuthorities clients) {
    clients.requireSeparateFrom(authorities());
    return load(clients.certificates(), Optional.empty());
  }

  private List<X509Certificate> authorities() {
    return PemFile.read(authority).certificates();
  }

  private Loaded load(List<X509Certificate> authorities, Optional<ClientAuthorities> excluded) {
    var certificates = PemFile.read(certificate).certificates();
    var key = PemFile.read(privateKey).privateKey();
    try {
      var chain = chainOf(key, certificates);
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(keyStore(key, chain), NO_PASSWORD);
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trustManagers(authorities, excluded), null);
      return new Loaded(context, expiry(chain, authorities));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "TLS can't be set up with the certificate "
              + certificate
              + " and the private key "
              + privateKey
              + ": "
              + e,
          e);
    }
  }

  /**
   * Returns the earliest expiry time among the certificates of the chain and the authority that
   * signed the chain. Trusted authorities that did not sign the chain are ignored, such as an old
   * authority that is still trusted after a new one has replaced it.
   */
  private static Instant expiry(List<X509Certificate> chain, List<X509Certificate> authorities) {
    var issuer =
        authorities.stream()
            .filter(each -> hasSigned(each, chain.get(chain.size() - 1)))
            .max(Comparator.comparing(X509Certificate::getNotAfter));
    return Stream.concat(chain.stream(), issuer.stream())
        .map(each -> each.getNotAfter().toInstant())
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  private static TrustManager[] trustManagers(
      List<X509Certificate> authorities, Optional<ClientAuthorities> excluded)
      throws GeneralSecurityException, IOException {
    if (excluded.isEmpty()) {
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trustStore(authorities));
      return trust.getTrustManagers();
    }
    var parameters = new PKIXBuilderParameters(trustStore(authorities), null);
    // Without parameters, the JDK reads this property itself.
    parameters.setRevocationEnabled(Boolean.getBoolean("com.sun.net.ssl.checkRevocation"));
    parameters.addCertPathChecker(excluded.get());
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(new CertPathTrustManagerParameters(parameters));
    return trust.getTrustManagers();
  }

  static boolean hasSigned(X509Certificate issuer, X509Certificate subject) {
    try {
      subject.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static boolean isPair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    // An RSA-PSS key signs only with parameters that it may restrict, so compare instead.
    if (key instanceof RSAKey rsa) {
      return publicKey instanceof RSAKey other && rsa.getModulus().equals(other.getModulus());
    }
    var signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "EC", "ECDSA" -> "SHA256withECDSA";
              default -> key.getAlgorithm();
            });
    signature.initSign(key);
    signature.update(publicKey.getEncoded());
    var signed = signature.sign();
    try {
      signature.initVerify(publicKey);
      signature.update(publicKey.getEncoded());
      return signature.verify(signed);
    } catch (GeneralSecurityException e) { // The keys differ in type or length.
      return false;
    }
  }

  /**
   * Returns the certificate of the key and then its issuers, whatever their order in the file.
   * While the files are being replaced, the key may already be new and the certificate still old.
   */
  private List<X509Certificate> chainOf(PrivateKey key, List<X509Certificate> certificates)
      throws GeneralSecurityException {
    for (var own : certificates) {
      if (isPair(key, own.getPublicKey())) {
        var chain = new ArrayList<X509Certificate>();
        for (var next = Optional.of(own); next.isPresent(); ) {
          chain.add(next.get());
          next =
              certificates.stream()
                  .filter(it -> !chain.contains(it) && hasSigned(it, chain.getLast()))
                  .findFirst();
        }
        return chain;
      }
    }
    throw new IllegalArgumentException(
        privateKey + " does not belong to " + certificate + ". Replace both files.");
  }

  private KeyStore keyStore(PrivateKey key, List<X509Certificate> chain)
      throws GeneralSecurityException, IOException {
    var ownCertificate = chain.get(0);
    try {
      ownCertificate.checkValidity();
    } catch (CertificateException e) {
      throw new IllegalArgumentException(
          certificate
              + " is valid only from "
              + ownCertificate.getNotBefore()
              + " to "
              + ownCertificate.getNotAfter()
              + ". Replace it, or correct the clock of this machine.",
          e);
    }
    var store = emptyStore();
    store.setKeyEntry("own", key, NO_PASSWORD, chain.toArray(Certificate[]::new));
    return store;
  }

  private static KeyStore trustStore(List<X509Certificate> authorities)
      throws GeneralSecurityException, IOException {
    var store = emptyStore();
    var number = 0;
    for (var each : authorities) {
      store.setCertificateEntry("authority-" + number++, each);
    }
    return store;
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, NO_PASSWORD);
    return store;
  }
}
