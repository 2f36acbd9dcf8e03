package io.pekkoraft.internal.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads and creates the text of an admin token, for nodes and for the command line. No exception
 * message contains the text.
 */
public final class AdminSecret {
  /** The bearer token syntax of RFC 6750 §2.1, with 16 to 512 characters before any padding. */
  private static final Pattern VALID = Pattern.compile("[A-Za-z0-9._~+/-]{16,512}=*");

  private static final SecureRandom RANDOM = new SecureRandom();

  private AdminSecret() {}

  /**
   * Returns the token without the white space and byte order mark that editors and shells add.
   *
   * @param source where the text comes from, for the error message
   * @throws IllegalArgumentException if the text is not a valid token
   */
  public static String parse(String text, String source) {
    var secret = text.replace("\uFEFF", "").strip();
    if (VALID.matcher(secret).matches()) {
      return secret;
    }
    var length = secret.replaceFirst("=+$", "").length();
    var violation =
        length < 16 || length > 512
            ? "has " + length + " characters, but needs 16 to 512, not counting = at its end"
            : "may only have letters, digits and ._~+/-, and = at its end, on one line in UTF-8";
    throw new IllegalArgumentException(
        String.format(
            Locale.ROOT,
            "The admin token in %s %s. `openssl rand -hex 32` creates a valid token.",
            source,
            violation));
  }

  /**
   * Returns the token in a file.
   *
   * @throws IllegalArgumentException if the file does not contain a valid token
   */
  public static String read(Path file) throws IOException {
    // Files.readString would throw on bytes that are not UTF-8, with a less helpful message.
    return parse(new String(Files.readAllBytes(file), UTF_8), file.toString());
  }

  /**
   * Returns the file with the token of this user's nodes that have no configured token. Like {@code
   * ~} in a shell, the path follows {@code HOME}.
   */
  public static Path localFile() {
    var home = Optional.ofNullable(System.getenv("HOME")).filter(it -> !it.isEmpty());
    return Path.of(home.orElse(System.getProperty("user.home")), ".pekko-raft", "admin-token")
        .toAbsolutePath();
  }

  /** Returns the token in a private file, and first writes a random token if there is none. */
  public static synchronized String readOrCreate(Path file) throws IOException {
    if (!Files.exists(file) || Files.size(file) == 0) {
      DataDirectory.create(file.resolveSibling(""));
      try (var channel = DataDirectory.openPrivate(file, CREATE, WRITE);
          var _ = channel.lock()) {
        // Another process that starts at the same time may have acquired the lock first.
        if (channel.size() == 0) {
          channel.write(UTF_8.encode(random() + "\n"));
          channel.force(true);
        }
      }
    }
    DataDirectory.makePrivate(file);
    return read(file);
  }

  static String random() {
    var bytes = new byte[32];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }
}
