package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Directives for a route that serves admin requests. The route itself checks the admin token, so it
 * is protected under every path that it is mounted at.
 */
public abstract class AdminDirectives extends AllDirectives {
  protected AdminDirectives() {}

  /**
   * Accepts POST, and writes the {@link AuditLog}. If {@code pekko-raft.http} has an admin token, a
   * request without this token gets status 401. The route must be bound by {@link RaftHttp}: any
   * other server doesn't know the token, and answers each request to this route with status 500.
   */
  protected final Route adminPost(Supplier<Route> inner) {
    return adminPost(AuditLog.WITH_BODY, inner);
  }

  final Route adminPost(AuditLog log, Supplier<Route> inner) {
    return post(
        () ->
            extractRequest(
                request -> log.around(request, () -> unless(AdminGuard.refusal(request), inner))));
  }

  /**
   * Like {@link #adminPost}, for a request that returns the application's data and changes nothing.
   * A read-only server also serves it.
   */
  protected final Route adminRead(Supplier<Route> inner) {
    return post(() -> extractRequest(request -> unless(AdminGuard.refusalToRead(request), inner)));
  }

  /** Like {@link #adminRead}, for a read of so much data that it goes into the {@link AuditLog}. */
  final Route auditedRead(Supplier<Route> inner) {
    return post(
        () ->
            extractRequest(
                request -> AuditLog.WITHOUT_BODY.around(request, () -> adminRead(inner))));
  }

  /** Responds with status 204 when an action has completed. */
  protected final Route noContent(CompletionStage<?> action) {
    return completeWithFuture(
        action.thenApply(done -> HttpResponse.create().withStatus(StatusCodes.NO_CONTENT)));
  }

  /** Gives the failures of one type a status. Their message becomes the detail of the problem. */
  static <T> CompletionStage<T> failingWith(
      StatusCode status, Class<? extends Exception> type, CompletionStage<T> result) {
    return result.exceptionallyCompose(
        failure -> {
          var cause = ExceptionCauses.unwrapped(failure);
          return CompletableFuture.failedStage(
              type.isInstance(cause) ? new ProblemException(status, cause.getMessage()) : cause);
        });
  }

  /** Responds with the JSON of a result. */
  protected final Route answer(CompletionStage<?> result) {
    return completeWithFuture(result.thenApply(RaftJson::ok));
  }

  /**
   * Passes the {@linkplain JsonBody body} to an action, and responds with the JSON of its result.
   */
  final <T extends Record> Supplier<Route> answer(
      Class<T> body, Function<T, CompletionStage<?>> action) {
    return () -> extractRequest(request -> answer(action.apply(JsonBody.of(request, body))));
  }

  private Route unless(Optional<HttpProblem> refusal, Supplier<Route> inner) {
    return refusal.map(problem -> complete(problem.response())).orElseGet(inner);
  }

  /** Answers an illegal argument of a call with status 400. */
  protected static <T> T valid(Supplier<T> call) {
    try {
      return call.get();
    } catch (IllegalArgumentException e) {
      throw ProblemException.badRequest(e.getMessage());
    }
  }

  /** Answers with status 400 unless the request follows a rule. */
  protected static void require(boolean isValid, String rule) {
    if (!isValid) {
      throw ProblemException.badRequest(rule);
    }
  }
}
