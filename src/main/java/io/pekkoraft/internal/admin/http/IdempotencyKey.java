package io.pekkoraft.internal.admin.http;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * The header {@code Idempotency-Key}: a client's id for a request, by which the server recognizes
 * repetitions (draft-ietf-httpapi-idempotency-key-header). The value is a string in quotes. The
 * quotes are optional, because many clients omit them.
 */
public final class IdempotencyKey {
  /** The maximum number of characters of a key. */
  public static final int MAX_LENGTH = 200;

  private static final Pattern VALID =
      Pattern.compile("[\\x21\\x23-\\x5B\\x5D-\\x7E]{1," + MAX_LENGTH + "}");

  private IdempotencyKey() {}

  /**
   * The key of a request; empty when it has none.
   *
   * @throws ProblemException 400, when the key is malformed, too long, or given twice
   */
  public static Optional<String> of(HttpRequest request) {
    var lines =
        StreamSupport.stream(request.getHeaders().spliterator(), false)
            .filter(header -> header.is("idempotency-key"))
            .map(HttpHeader::value)
            .toList();
    if (lines.isEmpty()) {
      return Optional.empty();
    }
    var key = withoutQuotes(lines.get(0).strip());
    if (lines.size() > 1 || !VALID.matcher(key).matches()) {
      throw new ProblemException(
          StatusCodes.BAD_REQUEST,
          "The header Idempotency-Key must occur once and contain a key of 1 to "
              + MAX_LENGTH
              + " visible ASCII characters. Quotes may enclose the key, but it must not contain"
              + " quotes or backslashes. Example:"
              + " Idempotency-Key: \"8e03978e-40d5-43dd-bc93-6894a57f9324\".");
    }
    return Optional.of(key);
  }

  private static String withoutQuotes(String value) {
    var isQuoted = value.length() >= 2 && value.startsWith("\"") && value.endsWith("\"");
    return isQuoted ? value.substring(1, value.length() - 1) : value;
  }
}
