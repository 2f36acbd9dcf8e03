package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.net.InetAddress;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the admin requests that ask for a change, a backup or an export, including requests that
 * {@link AdminGuard} rejects. The name of the logger is {@code io.pekkoraft.audit}. A request
 * normally produces two lines with the same request number: the first has the sender and the
 * request, and the second has the response status.
 */
final class AuditLog extends AllDirectives {
  private static final Logger LOG = LoggerFactory.getLogger("io.pekkoraft.audit");
  private static final AtomicLong NUMBERS = new AtomicLong();

  static final AuditLog WITH_BODY = new AuditLog(true);

  /**
   * An audit log that omits the request body, for example because the body may contain application
   * data that the log must not keep.
   */
  static final AuditLog WITHOUT_BODY = new AuditLog(false);

  private final boolean logsBody;

  private AuditLog(boolean logsBody) {
    this.logsBody = logsBody;
  }

  /**
   * Logs the request, runs the inner route, and logs the response status. The request is logged
   * before it takes effect, so that a change is in the log even if the node crashes before it
   * responds.
   */
  Route around(HttpRequest request, Supplier<Route> inner) {
    var number = NUMBERS.incrementAndGet();
    LOG.info(
        "Admin request {} from {}: {}",
        number,
        senderOf(request),
        PrintableText.line(describe(request)));
    return mapResponse(
        response -> {
          LOG.info(
              "Admin request {} was answered with status {}.",
              number,
              response.status().intValue());
          return response;
        },
        () -> handleExceptions(new ProblemHandler().exceptions(), inner));
  }

  private static String senderOf(HttpRequest request) {
    return request
        .getAttribute(AttributeKeys.remoteAddress)
        .flatMap(sender -> sender.getAddress())
        .map(InetAddress::getHostAddress)
        .orElse("an unknown address");
  }

  /**
   * Returns the path and query of the request, followed by its body (up to a size limit) if this
   * log records bodies. The body of a request that {@link AdminGuard} rejects is omitted, because
   * an unauthorized client could otherwise fill the log.
   */
  private String describe(HttpRequest request) {
    var uri = request.getUri();
    var target = uri.path() + uri.rawQueryString().map("?"::concat).orElse("");
    return logsBody
            && AdminGuard.refusal(request).isEmpty()
            && request.entity() instanceof HttpEntity.Strict body
        ? target + " " + body.getData().take(JsonBody.MAX_BYTES).utf8String()
        : target;
  }
}
