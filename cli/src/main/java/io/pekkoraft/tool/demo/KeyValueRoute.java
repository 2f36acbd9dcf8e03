package io.pekkoraft.tool.demo;

import static io.pekkoraft.internal.node.http.AdminDirectives.withToken;

import io.pekkoraft.Query;
import io.pekkoraft.internal.node.http.HttpProblem;
import io.pekkoraft.internal.node.http.ProblemException;
import io.pekkoraft.internal.node.http.RaftJson;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.KeyValue.CompareAndSet;
import io.pekkoraft.tool.demo.KeyValue.Delete;
import io.pekkoraft.tool.demo.KeyValue.Get;
import io.pekkoraft.tool.demo.KeyValue.ListKeys;
import io.pekkoraft.tool.demo.KeyValue.Put;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP API of the key-value demo (see {@link KeyValue}). Reads are linearizable. Every request
 * needs the admin token.
 *
 * <ul>
 *   <li>{@code GET}, {@code PUT} and {@code DELETE} on {@code /kv/{key}} read, write and delete a
 *       key. With {@code ?expected=VALUE}, a write or deletion takes place only if the key has that
 *       value. With {@code ?ttl=30s}, the written key expires after that time.
 *   <li>{@code GET /keys?prefix=P} lists keys.
 *   <li>{@code GET /watch} streams changes (see {@link WatchRoute}).
 * </ul>
 */
public final class KeyValueRoute extends AllDirectives {
  /** The maximum size of a value, and therefore of a request body. */
  public static final int MAX_VALUE_BYTES = 1024 * 1024;

  /**
   * The response header that contains the log index of the state that was read. A client can pass
   * that index to {@code GET /watch} to receive the later changes.
   */
  private static final String INDEX_HEADER = "Raft-Index";

  private static final Pattern TTL = Pattern.compile("([1-9]\\d{0,8})(ms|s|m|h|d)");
  private static final Duration MAX_TTL = Duration.ofDays(36_500);

  private final RaftGroup group;

  private KeyValueRoute(RaftGroup group) {
    this.group = group;
  }

  /**
   * Creates the route for a group that runs the {@link KeyValue} state machine. The route expects
   * each request body to be in memory, so it must be bound with {@code RaftHttp}, which reads the
   * whole body first.
   */
  public static Route of(RaftGroup group) {
    return new KeyValueRoute(group).route();
  }

  private Route route() {
    return concat(
        path(
            PathMatchers.segment("kv").slash(PathMatchers.segment()),
            key -> withToken(() -> onKey(text(key)))),
        path("keys", () -> get(() -> withToken(() -> respond(this::list)))),
        new WatchRoute(group).route());
  }

  private Route onKey(String key) {
    return concat(
        get(() -> completeWithFuture(read(key))),
        put(() -> respond(request -> write(key, request))),
        delete(() -> respond(request -> remove(key, request))));
  }

  private Route respond(Function<HttpRequest, CompletionStage<HttpResponse>> action) {
    return extractRequest(request -> completeWithFuture(action.apply(request)));
  }

  private CompletionStage<HttpResponse> read(String key) {
    return read(
        new Get(key),
        value -> value.text().map(status(StatusCodes.OK)::withEntity).orElseGet(this::missing));
  }

  private CompletionStage<HttpResponse> list(HttpRequest request) {
    var parameters = parameters(request, "prefix", "from");
    return read(
        new ListKeys(parameters.getOrDefault("prefix", ""), parameters.getOrDefault("from", "")),
        RaftJson::ok);
  }

  private <R> CompletionStage<HttpResponse> read(
      Query<R> query, Function<R, HttpResponse> toResponse) {
    return group
        .readWithIndex(query)
        .thenApply(read ->
            toResponse
                .apply(read.result())
                .addHeader(RawHeader.create(INDEX_HEADER, Long.toString(read.index().value()))));
  }

  private CompletionStage<HttpResponse> write(String key, HttpRequest request) {
    // The entity is strict, because RaftHttp has read the whole body into memory.
    var value = text(((HttpEntity.Strict) request.entity()).getData().utf8String());
    var parameters = parameters(request, "expected", "ttl");
    var expected = expectedValue(request, parameters);
    var ttl = Optional.ofNullable(parameters.get("ttl")).map(text -> timeToLive(key, text));
    if (expected.isEmpty()) {
      return group
          .propose(new Put(key, value, ttl))
          .thenApply(
              old -> status(old.text().isEmpty() ? StatusCodes.CREATED : StatusCodes.NO_CONTENT));
    }
    return group
        .propose(new CompareAndSet(key, expected.get(), value, ttl))
        .thenApply(old -> old.is(expected.get()) ? status(StatusCodes.NO_CONTENT) : conflict());
  }

  private CompletionStage<HttpResponse> remove(String key, HttpRequest request) {
    var expected = expectedValue(request, parameters(request, "expected"));
    return group
        .propose(new Delete(key, expected))
        .thenApply(old -> {
          if (old.text().isEmpty()) {
            return missing();
          }
          return expected.map(old::is).orElse(true) ? status(StatusCodes.NO_CONTENT) : conflict();
        });
  }

  private HttpResponse missing() {
    return HttpProblem.of(StatusCodes.NOT_FOUND, "The key does not exist.").response();
  }

  private HttpResponse conflict() {
    return HttpProblem.of(
            StatusCodes.CONFLICT, "The key does not have the expected value. Nothing was changed.")
        .response();
  }

  /**
   * Returns the query parameters of a request, and rejects the request if it has a parameter that
   * is not allowed. Ignoring an unknown parameter, such as a misspelled {@code expected}, would
   * execute a different request than the client intended.
   */
  static Map<String, String> parameters(HttpRequest request, String... allowed) {
    var parameters = request.getUri().query().toMap();
    if (!Set.of(allowed).containsAll(parameters.keySet())) {
      throw badRequest("The only parameters of this request are " + List.of(allowed) + ".");
    }
    return parameters;
  }

  /**
   * Returns the value of the {@code expected} parameter, if present. A request with an {@code
   * If-Match} or {@code If-None-Match} header is rejected, because ignoring the header could turn a
   * conditional write into an unconditional write.
   */
  private static Optional<String> expectedValue(
      HttpRequest request, Map<String, String> parameters) {
    if (request.getHeader("If-Match").isPresent()
        || request.getHeader("If-None-Match").isPresent()) {
      throw badRequest(
          "The headers If-Match and If-None-Match are not supported. For a conditional write, use"
              + " ?expected=VALUE.");
    }
    return Optional.ofNullable(parameters.get("expected"));
  }

  private static Duration timeToLive(String key, String text) {
    if (key.length() > KeyValue.MAX_EXPIRING_KEY_LENGTH) {
      throw badRequest(
          "A key with a ttl may have at most " + KeyValue.MAX_EXPIRING_KEY_LENGTH + " characters.");
    }
    return Optional.of(TTL.matcher(text))
        .filter(Matcher::matches)
        .map(ttl -> Duration.of(Long.parseLong(ttl.group(1)), unit(ttl.group(2))))
        .filter(ttl -> ttl.compareTo(MAX_TTL) <= 0)
        .orElseThrow(() ->
            badRequest(
                "ttl must be a whole number with the unit ms, s, m, h or d, from 1ms to "
                    + MAX_TTL.toDays()
                    + "d."));
  }

  private static ChronoUnit unit(String symbol) {
    return switch (symbol) {
      case "ms" -> ChronoUnit.MILLIS;
      case "s" -> ChronoUnit.SECONDS;
      case "m" -> ChronoUnit.MINUTES;
      case "h" -> ChronoUnit.HOURS;
      default -> ChronoUnit.DAYS;
    };
  }

  static ProblemException badRequest(String detail) {
    return new ProblemException(StatusCodes.BAD_REQUEST, detail);
  }

  /**
   * Returns a decoded key or value unchanged, or rejects the request if the text contains U+FFFD.
   * Decoding replaces invalid UTF-8 with that character, so storing the text could silently lose
   * the original bytes.
   */
  private static String text(String decoded) {
    if (decoded.indexOf('\uFFFD') >= 0) {
      throw badRequest("Keys and values must be UTF-8 text without U+FFFD.");
    }
    return decoded;
  }

  private static HttpResponse status(StatusCode status) {
    return HttpResponse.create().withStatus(status);
  }
}
