package io.pekkoraft.internal.core.transport.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * The PEM files of a TLS server or client.
 *
 * @param certificate contains the certificate, followed by any intermediate certificates
 * @param privateKey contains the private key of the certificate
 * @param authority contains the certificates of the trusted authorities
 */
public record TlsFiles(Path certificate, Path privateKey, Path authority) {
  /** The key stores exist only in memory, so they need no password. */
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
   * @param expiry when the first certificate of the chain, up to its authority, expires
   */
  record Loaded(SSLContext context, Instant expiry) {}

  Loaded load() {
    var chain = readCertificates(certificate);
    var authorities = readCertificates(authority);
    try {
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(keyStore(chain), NO_PASSWORD);
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trustStore(authorities));
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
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
   * An authority that has not signed the chain does not count, such as the old one after a
   * rotation.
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

  private static boolean hasSigned(X509Certificate issuer, X509Certificate subject) {
    try {
      subject.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static boolean isPair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    var signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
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

  private KeyStore keyStore(List<X509Certificate> chain)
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
    var key = readPrivateKey();
    // While the files are being replaced, one of them may be new and the other one old.
    if (!isPair(key, ownCertificate.getPublicKey())) {
      throw new IllegalArgumentException(
          privateKey + " does not belong to " + certificate + ". Replace both files.");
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

  private static List<X509Certificate> readCertificates(Path file) {
    Collection<? extends Certificate> certificates;
    try {
      var bytes = new ByteArrayInputStream(Files.readAllBytes(file));
      certificates = CertificateFactory.getInstance("X.509").generateCertificates(bytes);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          file + " can't be read. Check the path and the permissions: " + e, e);
    } catch (CertificateException e) {
      throw new IllegalArgumentException(
          file + " is not a valid file of PEM certificates: " + e, e);
    }
    if (certificates.isEmpty()) {
      throw new IllegalArgumentException(file + " is not a valid file of PEM certificates.");
    }
    return certificates.stream().map(X509Certificate.class::cast).toList();
  }

  private PrivateKey readPrivateKey() {
    try (var parser = new PEMParser(Files.newBufferedReader(privateKey))) {
      // The parameters of a curve, or certificates, may precede the key.
      for (var block = parser.readObject(); block != null; block = parser.readObject()) {
        var content = block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block;
        if (content instanceof PrivateKeyInfo key) {
          return new JcaPEMKeyConverter().getPrivateKey(key);
        }
      }
    } catch (IOException | RuntimeException e) {
      // Reported below without the cause, whose message may contain a part of the private key.
    }
    throw new IllegalArgumentException(
        privateKey
            + " contains no PEM private key without a password, or can't be read."
            + " Check the path and the permissions. To remove a password, use"
            + " openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW.");
  }
}
