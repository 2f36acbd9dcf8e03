package io.pekkoraft.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Programs;
import io.pekkoraft.internal.core.transport.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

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
}
