package io.pekkoraft.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Programs;
import io.pekkoraft.internal.core.transport.tls.TlsFiles;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * Creates TLS certificates for a test by running the script {@code tools/make-certificates}, and
 * provides their files and the matching settings.
 */
public final class Certificates {
  private final Path directory;

  private Certificates(Path directory) {
    this.directory = directory;
  }

  /**
   * Runs {@code tools/make-certificates} with these options. It creates the certificates in this
   * directory, and an authority if the directory has none.
   */
  public static Certificates in(Path directory, String... options) {
    var result = run(directory, options);
    assertThat(result.exitCode()).describedAs(result.output()).isZero();
    return new Certificates(directory);
  }

  record Run(int exitCode, String output) {}

  static Run run(Path directory, String... options) {
    Programs.require("openssl", "openssl");
    var command = new ArrayList<>(List.of("tools/make-certificates", directory.toString()));
    command.addAll(List.of(options));
    return run(new ProcessBuilder(command));
  }

  /** Runs openssl in the directory of the certificates. Spaces separate the arguments. */
  public void openssl(String arguments) {
    var result =
        run(new ProcessBuilder(("openssl " + arguments).split(" ")).directory(directory.toFile()));
    assertThat(result.exitCode()).describedAs(result.output()).isZero();
  }

  private static Run run(ProcessBuilder builder) {
    var command = builder.command();
    try {
      var process = builder.redirectErrorStream(true).start();
      assertThat(process.waitFor(30, TimeUnit.SECONDS)).as("%s ends in 30 s", command).isTrue();
      var output = new String(process.getInputStream().readAllBytes());
      return new Run(process.exitValue(), output);
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("Could not run " + command, e);
    }
  }

  /** The files of the certificate with this name. */
  public TlsFiles of(String name) {
    return new TlsFiles(
        directory.resolve(name + ".crt"),
        directory.resolve(name + ".key"),
        directory.resolve("ca.crt"));
  }

  /** The settings {@code pekko-raft.tls} for the certificate with this name. */
  public String settings(String name) {
    var files = of(name);
    return "pekko-raft.tls { certificate = \"%s\", private-key = \"%s\", authority = \"%s\" }"
        .formatted(files.certificate(), files.privateKey(), files.authority());
  }

  /** The setting that admits the certificates of {@code --outside-client}. */
  public String clientAuthority() {
    return "\npekko-raft.tls.client-authority = \"%s\""
        .formatted(directory.resolve("clients-ca.crt"));
  }

  /** Gives an outside client a second certificate of its authority, with the cluster's name. */
  public TlsFiles impostorOf(String client) {
    openssl(
        "req -x509 -new -key %s.key -subj /CN=pekko-raft -CA clients-ca.crt -CAkey clients-ca.key"
                .formatted(client)
            + " -out impostor.crt");
    var files = of(client);
    return new TlsFiles(directory.resolve("impostor.crt"), files.privateKey(), files.authority());
  }

  /**
   * Returns a client's context that presents its certificate even if the server does not name the
   * certificate's authority. The JDK's own key manager would then present none.
   */
  public static SSLContext insisting(TlsFiles files) throws Exception {
    X509Certificate[] chain;
    try (var in = Files.newInputStream(files.certificate())) {
      chain =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(in)
              .toArray(X509Certificate[]::new);
    }
    PrivateKey key;
    try (var parser = new PEMParser(Files.newBufferedReader(files.privateKey()))) {
      key = new JcaPEMKeyConverter().getPrivateKey((PrivateKeyInfo) parser.readObject());
    }
    var context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {new OneKey(key, chain)},
        new TrustManager[] {new TrustAllCertificates()},
        null);
    return context;
  }

  private static final class OneKey extends X509ExtendedKeyManager {
    private final PrivateKey key;
    private final X509Certificate[] chain;

    OneKey(PrivateKey key, X509Certificate[] chain) {
      this.key = key;
      this.chain = chain;
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return "own";
    }

    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
      return "own";
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {"own"};
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return null;
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return null;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return chain;
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return key;
    }
  }
}
