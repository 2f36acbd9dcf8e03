package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.http.HttpProblem;
import io.pekkoraft.internal.http.ProblemException;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.KeyValue.CompareAndSet;
import io.pekkoraft.tool.demo.KeyValue.Get;
import io.pekkoraft.tool.demo.KeyValue.Put;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * {@code GET} and {@code PUT} on {@code /kv/{key}}. A {@code PUT} with {@code ?expected=VALUE} is a
 * compare-and-set. Reads are linearizable.
 */
public final class KeyValueRoute extends AllDirectives {
  /** The maximum size of a value, and therefore of a request body. */
  public static final int MAX_VALUE_BYTES = 1024 * 1024;

  private final RaftGroup group;

  private KeyValueRoute(RaftGroup group) {
    this.group = group;
  }

  /** Creates the route for a group of {@link KeyValue}. It must be bound by {@code RaftHttp}. */
  public static Route of(RaftGroup group) {
    return new KeyValueRoute(group).route();
  }

  private Route route() {
    return path(PathMatchers.segment("kv").slash(PathMatchers.segment()), key -> onKey(text(key)));
  }

  private Route onKey(String key) {
    return concat(
        get(() -> completeWithFuture(read(key))),
        put(() -> extractRequest(request -> completeWithFuture(write(key, request)))));
  }

  private CompletionStage<HttpResponse> read(String key) {
    var missing = HttpProblem.of(StatusCodes.NOT_FOUND, "The key does not exist.").response();
    return group
        .read(new Get(key))
        .thenApply(value -> value.text().map(status(StatusCodes.OK)::withEntity).orElse(missing));
  }

  private CompletionStage<HttpResponse> write(String key, HttpRequest request) {
    // RaftHttp has read the whole body into memory.
    var value = text(((HttpEntity.Strict) request.entity()).getData().utf8String());
    var expected = expectedValue(request);
    if (expected.isEmpty()) {
      return group
          .propose(new Put(key, value))
          .thenApply(
              old -> status(old.text().isEmpty() ? StatusCodes.CREATED : StatusCodes.NO_CONTENT));
    }
    var conflict =
        HttpProblem.of(
            StatusCodes.CONFLICT, "The key does not have the expected value. Nothing was changed.");
    return group
        .propose(new CompareAndSet(key, expected.get(), value))
        .thenApply(
            old -> old.is(expected.get()) ? status(StatusCodes.NO_CONTENT) : conflict.response());
  }

  /** Refuses other conditions, because a write that ignored them would overwrite the value. */
  private static Optional<String> expectedValue(HttpRequest request) {
    var parameters = request.getUri().query();
    if (!Set.of("expected").containsAll(parameters.toMap().keySet())
        || request.getHeader("If-Match").isPresent()
        || request.getHeader("If-None-Match").isPresent()) {
      throw new ProblemException(
          StatusCodes.BAD_REQUEST, "The only condition of a write is ?expected=VALUE.");
    }
    return parameters.get("expected");
  }

  /** Decoding has replaced invalid UTF-8 with U+FFFD, so the original bytes would be lost. */
  private static String text(String decoded) {
    if (decoded.indexOf('\uFFFD') >= 0) {
      throw new ProblemException(
          StatusCodes.BAD_REQUEST, "Keys and values must be UTF-8 text without U+FFFD.");
    }
    return decoded;
  }

  private static HttpResponse status(StatusCode status) {
    return HttpResponse.create().withStatus(status);
  }
}
