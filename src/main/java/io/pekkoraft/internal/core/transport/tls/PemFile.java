package io.pekkoraft.internal.core.transport.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * A file of certificates, a private key, or both. As RFC 7468 recommends, text around the blocks
 * and white space in them are ignored. No exception contains a part of the file.
 */
final class PemFile {
  private static final Pattern BLOCK =
      Pattern.compile("(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----");

  private final Path path;

  /** The bytes of the file, one for each character. */
  private final String content;

  private PemFile(Path path, String content) {
    this.path = path;
    this.content = content;
  }

  static PemFile read(Path path) {
    try {
      return new PemFile(path, Files.readString(path, ISO_8859_1));
    } catch (IOException e) {
      throw new IllegalArgumentException(
          path + " can't be read. Check the path and the permissions: " + e, e);
    }
  }

  /** Returns at least one certificate. */
  List<X509Certificate> certificates() {
    var blocks = blocks("CERTIFICATE");
    // Without such a block, the file may still be in DER or PKCS#7, which the factory reads too.
    var in = new ByteArrayInputStream((blocks.isEmpty() ? content : blocks).getBytes(ISO_8859_1));
    try {
      var found = CertificateFactory.getInstance("X.509").generateCertificates(in);
      if (!found.isEmpty()) {
        return found.stream().map(X509Certificate.class::cast).toList();
      }
    } catch (CertificateException _) {
      // Reported below without the cause, whose message may quote a key in the same file.
    }
    throw new IllegalArgumentException(
        path + " is not a valid file of PEM certificates: " + fault(blocks, "CERTIFICATE"));
  }

  PrivateKey privateKey() {
    var blocks = blocks("PRIVATE KEY");
    try (var parser = new PEMParser(new StringReader(blocks))) {
      var block = parser.readObject();
      var info = block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block;
      if (info instanceof PrivateKeyInfo key) {
        return new JcaPEMKeyConverter().getPrivateKey(key);
      }
    } catch (IOException | RuntimeException _) {
      // Reported below without the cause, whose message may quote the key.
    }
    var reason =
        blocks.contains("ENCRYPTED")
            ? "the key has a password. Remove it with openssl pkcs8 -topk8 -nocrypt -in OLD -out"
                + " NEW."
            : fault(blocks, "PRIVATE KEY");
    throw new IllegalArgumentException(
        path + " contains no PEM private key that can be used: " + reason);
  }

  /** Returns the blocks whose label ends with {@code label}, in the strict format. */
  private String blocks(String label) {
    return BLOCK
        .matcher(content)
        .results()
        .filter(block -> block.group(1).endsWith(label))
        .map(block ->
            String.format(
                Locale.ROOT,
                "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n",
                block.group(1),
                block.group(2).strip().replaceAll("\\s*\\R\\s*", "\n")))
        .collect(Collectors.joining());
  }

  private static String fault(String blocks, String label) {
    return blocks.isEmpty()
        ? String.format(
            Locale.ROOT,
            "it has no block from -----BEGIN %1$s----- to -----END %1$s-----. Save it as PEM in"
                + " UTF-8.",
            label)
        : "its " + label + " block is corrupt, or in a format that is not supported.";
  }
}
