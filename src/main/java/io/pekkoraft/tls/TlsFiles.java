package io.pekkoraft.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Collection;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.pki.pem.PEMDecoder;
import org.apache.pekko.pki.pem.PEMLoadingException;

/**
 * The PEM files of a TLS server or client.
 *
 * @param certificate contains the certificate, followed by any intermediate certificates
 * @param privateKey contains the private key of the certificate
 * @param authority contains the certificates of the trusted authorities
 */
@InternalApi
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
    try {
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(keyStore(), NO_PASSWORD);
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trustStore());
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "TLS can't be set up with the certificate "
              + certificate
              + " and the private key "
              + privateKey
              + ", which must be an RSA key: "
              + e,
          e);
    }
  }

  private KeyStore keyStore() throws GeneralSecurityException, IOException {
    var chain = readCertificates(certificate);
    var ownCertificate = (X509Certificate) chain.iterator().next();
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
    if (!(ownCertificate.getPublicKey() instanceof RSAPublicKey publicKey
        && publicKey.getModulus().equals(key.getModulus()))) {
      throw new IllegalArgumentException(
          privateKey + " does not belong to " + certificate + ". Replace both files.");
    }
    var store = emptyStore();
    store.setKeyEntry("own", key, NO_PASSWORD, chain.toArray(Certificate[]::new));
    return store;
  }

  private KeyStore trustStore() throws GeneralSecurityException, IOException {
    var store = emptyStore();
    var number = 0;
    for (var each : readCertificates(authority)) {
      store.setCertificateEntry("authority-" + number++, each);
    }
    return store;
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, NO_PASSWORD);
    return store;
  }

  private static Collection<? extends Certificate> readCertificates(Path file) {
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
    return certificates;
  }

  private RSAPrivateKey readPrivateKey() throws GeneralSecurityException {
    try {
      var pem = PEMDecoder.decode(Files.readString(privateKey));
      if (pem.label().equals("PRIVATE KEY")) {
        return (RSAPrivateKey)
            KeyFactory.getInstance("RSA").generatePrivate(new PKCS8EncodedKeySpec(pem.bytes()));
      }
    } catch (PEMLoadingException | IOException e) {
      // Reported below without the cause, whose message may contain a part of the private key.
    }
    throw new IllegalArgumentException(
        privateKey
            + " contains no PEM private key (RSA, PKCS#8, without a password), or can't be read."
            + " Check the path and the permissions. To convert another format, use"
            + " openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW.");
  }
}
