package io.pekkoraft.internal.admin.http;

import io.pekkoraft.ReadConsistency;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.japi.Pair;

/**
 * The consistency of a read, from the parameters of a request: {@code ?read=linearizable} (the
 * default), {@code lease}, {@code follower} or {@code stale}. For stale reads, {@code max-age}
 * limits the age of the state, as in {@code ?read=stale&max-age=500ms}. Its unit is {@code ms} or
 * {@code s}, and its default is 1 s.
 */
public final class ConsistencyParameters {
  /** The maximum age of a stale read without {@code max-age}. */
  static final Duration DEFAULT_MAX_AGE = Duration.ofSeconds(1);

  private static final String READ = "read";
  private static final String MAX_AGE = "max-age";
  private static final Pattern AGE = Pattern.compile("([0-9]{1,9})(ms|s)");

  private ConsistencyParameters() {}

  /**
   * The consistency that a request asks for.
   *
   * @throws ProblemException with status 400 if a parameter is invalid or repeated, or if {@code
   *     max-age} is given without {@code read=stale}
   */
  public static ReadConsistency of(HttpRequest request) {
    var maxAge = singleValue(request, MAX_AGE).map(ConsistencyParameters::parseAge);
    var read = singleValue(request, READ).orElse("linearizable");
    if (maxAge.isPresent() && !read.equals("stale")) {
      throw badRequest("max-age is only allowed with read=stale.");
    }
    return switch (read) {
      case "linearizable" -> ReadConsistency.linearizable();
      case "lease" -> ReadConsistency.lease();
      case "follower" -> ReadConsistency.follower();
      case "stale" -> ReadConsistency.stale(maxAge.orElse(DEFAULT_MAX_AGE));
      default ->
          throw badRequest(
              "read must be linearizable, lease, follower or stale, not \"" + read + "\".");
    };
  }

  private static Optional<String> singleValue(HttpRequest request, String name) {
    var values =
        request.getUri().query().toList().stream()
            .filter(parameter -> parameter.first().equals(name))
            .map(Pair::second)
            .toList();
    if (values.size() > 1) {
      throw badRequest(
          "The parameter " + name + " may occur once, but occurs " + values.size() + " times.");
    }
    return values.stream().findFirst();
  }

  private static Duration parseAge(String text) {
    var age = AGE.matcher(text);
    if (!age.matches()) {
      throw badRequest(
          "max-age must have 1 to 9 digits and the unit ms or s, as in max-age=500ms, not \""
              + text
              + "\".");
    }
    var number = Long.parseLong(age.group(1));
    return age.group(2).equals("ms") ? Duration.ofMillis(number) : Duration.ofSeconds(number);
  }

  private static ProblemException badRequest(String detail) {
    return new ProblemException(StatusCodes.BAD_REQUEST, detail);
  }
}
