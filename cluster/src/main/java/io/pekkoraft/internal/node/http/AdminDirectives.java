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
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The base class of the HTTP routes that serve admin requests. It provides directives for
 * authorization, audit logging and JSON responses.
 *
 * <p>The directives check the admin token (a shared secret that is configured under {@code
 * pekko-raft.http}) inside the route. The route is therefore protected regardless of the path under
 * which it is mounted. Errors are returned as problem details documents (RFC 9457).
 */
public abstract class AdminDirectives extends AllDirectives {
  protected AdminDirectives() {}

  /**
   * Matches a POST request that counts as a change, records the request in the {@link AuditLog},
   * and runs {@code inner} if the request is authorized. A request without the admin token is
   * rejected, normally with status 401.
   *
   * <p>The route must be served with an {@link AdminGuard}, as it is when {@link RaftHttp} binds
   * it. Without a guard, the token cannot be checked, and every POST request to this route is
   * answered with status 500.
   */
  protected final Route adminPost(Supplier<Route> inner) {
    return adminPost(AuditLog.WITH_BODY, inner);
  }

  final Route adminPost(AuditLog log, Supplier<Route> inner) {
    return post(() ->
        extractRequest(
            request -> log.around(request, () -> unless(AdminGuard.refusal(request), inner))));
  }

  /**
   * Matches and authorizes a POST request that does not count as a change, such as a read of the
   * application's data. Unlike with {@link #adminPost}, the request is not recorded in the audit
   * log. It is also allowed on a server that is configured to reject all changes, as Pekko
   * Management's server can be.
   */
  protected final Route adminRead(Supplier<Route> inner) {
    return post(() -> withToken(inner));
  }

  /**
   * Works like {@link #adminRead}, but also records the request, without its body, in the {@link
   * AuditLog}. This directive is meant for requests that read a large amount of data, such as an
   * export.
   */
  final Route auditedRead(Supplier<Route> inner) {
    return post(() ->
        extractRequest(request -> AuditLog.WITHOUT_BODY.around(request, () -> adminRead(inner))));
  }

  /** Runs {@code inner} if the request has the admin token, whatever its method. */
  public static Route withToken(Supplier<Route> inner) {
    return Directives.extractRequest(request -> unless(AdminGuard.refusalToRead(request), inner));
  }

  /** Responds with status 204 when an action has completed. */
  protected final Route noContent(CompletionStage<?> action) {
    return completeWithFuture(
        action.thenApply(done -> HttpResponse.create().withStatus(StatusCodes.NO_CONTENT)));
  }

  /**
   * Maps one type of failure to an HTTP status. If {@code result} fails with an exception of the
   * given type, the returned stage fails with a {@link ProblemException} that has this status, and
   * the exception's message as its detail. Other failures are passed on.
   */
  static <T> CompletionStage<T> failingWith(
      StatusCode status, Class<? extends Exception> type, CompletionStage<T> result) {
    return result.exceptionallyCompose(failure -> {
      var cause = ExceptionCauses.unwrapped(failure);
      return CompletableFuture.failedStage(
          type.isInstance(cause) ? new ProblemException(status, cause.getMessage()) : cause);
    });
  }

  /** Responds with the result as JSON when the stage completes. */
  protected final Route answer(CompletionStage<?> result) {
    return completeWithFuture(result.thenApply(RaftJson::ok));
  }

  /**
   * Returns a route that parses the request's {@linkplain JsonBody JSON body}, passes it to {@code
   * action}, and responds with the action's result as JSON.
   */
  final <T extends Record> Supplier<Route> answer(
      Class<T> body, Function<T, CompletionStage<?>> action) {
    return () -> extractRequest(request -> answer(action.apply(JsonBody.of(request, body))));
  }

  private static Route unless(Optional<HttpProblem> refusal, Supplier<Route> inner) {
    return refusal.map(problem -> Directives.complete(problem.response())).orElseGet(inner);
  }

  /**
   * Returns the result of {@code call}. If the call throws an {@link IllegalArgumentException},
   * this method throws an exception that produces a response with status 400.
   */
  protected static <T> T valid(Supplier<T> call) {
    try {
      return call.get();
    } catch (IllegalArgumentException e) {
      throw ProblemException.badRequest(e.getMessage());
    }
  }

  /**
   * Throws an exception that produces a response with status 400, unless {@code isValid} is true.
   *
   * @param rule the error message, which states the rule that the request has violated
   */
  protected static void require(boolean isValid, String rule) {
    if (!isValid) {
      throw ProblemException.badRequest(rule);
    }
  }
}
