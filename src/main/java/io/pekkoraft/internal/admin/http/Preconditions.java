package io.pekkoraft.internal.admin.http;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.StreamSupport;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * The conditions of a request on the current state of the resource (RFC 9110 §13).
 *
 * @param ifMatch the resource's tag must be one of these; empty without an {@code If-Match} header
 * @param ifNoneMatch the resource's tag must not be one of these; empty without an {@code
 *     If-None-Match} header
 */
public record Preconditions(Optional<EntityTags> ifMatch, Optional<EntityTags> ifNoneMatch) {
  /**
   * Returns the preconditions of a request. This method parses the headers itself, because {@link
   * RaftHttp} turns off the header parsing of Pekko HTTP.
   *
   * @throws ProblemException 400, when a header is malformed
   */
  public static Preconditions of(HttpRequest request) {
    return new Preconditions(tags(request, "If-Match"), tags(request, "If-None-Match"));
  }

  private static Optional<EntityTags> tags(HttpRequest request, String name) {
    return valueOf(request, name)
        .map(
            value -> {
              try {
                return EntityTags.parse(value);
              } catch (IllegalArgumentException malformed) {
                throw new ProblemException(
                    StatusCodes.BAD_REQUEST,
                    "The header "
                        + name
                        + " is malformed: "
                        + malformed.getMessage()
                        + ". An entity tag needs quotes, as in "
                        + name
                        + ": \"42\".");
              }
            });
  }

  /** Several header lines with the same name form one list (RFC 9110 §5.3). */
  private static Optional<String> valueOf(HttpRequest request, String name) {
    var lines =
        StreamSupport.stream(request.getHeaders().spliterator(), false)
            .filter(header -> header.is(name.toLowerCase(Locale.ROOT)))
            .map(HttpHeader::value)
            .toList();
    return lines.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", lines));
  }
}
