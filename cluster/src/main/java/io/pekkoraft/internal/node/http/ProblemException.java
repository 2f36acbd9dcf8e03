package io.pekkoraft.internal.node.http;

import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * Thrown by a route to abort a request with an {@link HttpProblem}. A server that {@link RaftHttp}
 * has started catches the exception and sends the problem as the response.
 */
public final class ProblemException extends RuntimeException {
  private final transient HttpProblem problem;

  public ProblemException(HttpProblem problem) {
    // No stack trace is captured, because the exception only becomes a response.
    super(problem.detail(), null, false, false);
    this.problem = problem;
  }

  public ProblemException(StatusCode status, String detail) {
    this(HttpProblem.of(status, detail));
  }

  static ProblemException badRequest(String detail) {
    return new ProblemException(StatusCodes.BAD_REQUEST, detail);
  }

  public HttpProblem problem() {
    return problem;
  }
}
