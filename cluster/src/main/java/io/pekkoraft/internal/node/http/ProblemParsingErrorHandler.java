package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.util.PrintableText;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.event.LoggingAdapter;
import org.apache.pekko.http.ParsingErrorHandler;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.ErrorInfo;
import org.apache.pekko.http.scaladsl.model.StatusCode;
import org.apache.pekko.http.scaladsl.settings.ServerSettings;

/**
 * Responds with an {@link HttpProblem} when Pekko HTTP cannot parse the request line or the headers
 * of a request. Such a request never reaches a route, so {@link ProblemHandler} cannot handle it.
 * The class is public only because Pekko HTTP loads it by name.
 */
@InternalApi
public final class ProblemParsingErrorHandler extends ParsingErrorHandler {
  /**
   * The singleton instance. Pekko HTTP loads the handler as a Scala object, and therefore expects
   * the instance in a field with this name.
   */
  public static final ProblemParsingErrorHandler MODULE$ = new ProblemParsingErrorHandler();

  private ProblemParsingErrorHandler() {}

  @Override
  public HttpResponse handle(
      StatusCode status, ErrorInfo error, LoggingAdapter log, ServerSettings settings) {
    log.info(
        "Rejected an HTTP request with status {}: {}",
        status.intValue(),
        PrintableText.line(error.formatPretty()));
    return HttpProblem.of(status, error.summary()).response();
  }
}
