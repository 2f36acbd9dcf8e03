package io.pekkoraft.internal.node.http;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.ProblemDetails;
import java.util.TreeSet;
import java.util.stream.StreamSupport;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.ExceptionHandler;
import org.apache.pekko.http.javadsl.server.MethodRejection;
import org.apache.pekko.http.javadsl.server.RejectionHandler;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.PartialFunction$;

/**
 * Wraps a route so that each of its exceptions, rejections and request timeouts produces an {@link
 * HttpProblem} response. Clients therefore receive these errors in one JSON format. An unexpected
 * exception is logged, and the client receives status 500 without the exception's message.
 */
final class ProblemHandler extends AllDirectives {
  private static final Logger LOG = LoggerFactory.getLogger(ProblemHandler.class);

  Route around(Route inner) {
    return withRequestTimeoutResponse(
        ProblemHandler::timedOut,
        () -> handleExceptions(exceptions(), () -> handleRejections(rejections(), () -> inner)));
  }

  /** Returns the response that is sent when Pekko HTTP's request timeout expires. */
  private static HttpResponse timedOut(HttpRequest request) {
    return HttpProblem.of(
            StatusCodes.GATEWAY_TIMEOUT,
            "The server did not answer in time. A write may or may not have taken effect. Read the"
                + " state before you repeat the write.")
        .response();
  }

  ExceptionHandler exceptions() {
    // The methods of the builder take different function types in Pekko 1 and Pekko 2.
    return ExceptionHandler.of(
        PartialFunction$.MODULE$.<Throwable, Route>fromFunction(failure ->
            extractRequest(request -> complete(problemOf(request, failure).response()))));
  }

  private static HttpProblem problemOf(HttpRequest request, Throwable failure) {
    var cause = ExceptionCauses.unwrapped(failure);
    if (cause instanceof ProblemException problemException) {
      return problemException.problem();
    }
    return cause instanceof RaftException raft
        ? HttpProblem.of(raft).orElseGet(() -> unexpected(request, raft))
        : unexpected(request, cause);
  }

  private static HttpProblem unexpected(HttpRequest request, Throwable failure) {
    LOG.error(
        "The request {} {} failed with an unexpected exception and was answered with status 500."
            + " Correct the cause that the stack trace shows, or report it as a bug",
        PrintableText.line(request.method().name()),
        PrintableText.line(request.getUri().path()),
        failure);
    return HttpProblem.of(
        StatusCodes.INTERNAL_SERVER_ERROR, "The request failed. The server's log has the reason.");
  }

  private RejectionHandler rejections() {
    return RejectionHandler.newBuilder()
        .handleAll(
            MethodRejection.class,
            rejections -> {
              var allowed = new TreeSet<String>();
              rejections.forEach(rejection -> allowed.add(rejection.supported().name()));
              if (allowed.contains("GET")) {
                // List HEAD as allowed too, because RaftHttp enables transparent-head-requests,
                // with which each GET route also serves HEAD.
                allowed.add("HEAD");
              }
              return complete(notAllowed(String.join(", ", allowed)).response());
            })
        .handleNotFound(
            complete(HttpProblem.of(StatusCodes.NOT_FOUND, ProblemDetails.NO_RESOURCE).response()))
        .build()
        .withFallback(RejectionHandler.defaultHandler())
        .mapRejectionResponse(ProblemHandler::asProblem);
  }

  private static HttpProblem notAllowed(String allowed) {
    return HttpProblem.of(
            StatusCodes.METHOD_NOT_ALLOWED, "Allowed methods for this path: " + allowed + ".")
        .with(RawHeader.create("Allow", allowed));
  }

  /**
   * Converts one of Pekko HTTP's own plain-text error responses to a problem response, with the
   * text as its {@code detail}. A response that is already a problem is returned unchanged.
   */
  private static HttpResponse asProblem(HttpResponse response) {
    if (!(response.entity() instanceof HttpEntity.Strict strict)
        || strict.getContentType().toString().startsWith("application/problem+json")) {
      return response;
    }
    var headers = StreamSupport.stream(response.getHeaders().spliterator(), false).toList();
    return new HttpProblem(response.status(), strict.getData().utf8String(), headers).response();
  }
}
