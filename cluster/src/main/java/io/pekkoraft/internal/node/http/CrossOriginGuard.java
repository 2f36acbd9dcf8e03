package io.pekkoraft.internal.node.http;

import java.util.Optional;
import java.util.Set;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethod;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Rejects state-changing requests that come from web pages of another origin. This prevents
 * cross-site request forgery: if the server requires no authentication, any page that is open in a
 * browser on the server's machine could otherwise make changes. The browser sends the page's origin
 * in the {@code Origin} header (RFC 6454 §7).
 */
final class CrossOriginGuard extends AllDirectives {
  /**
   * The HTTP methods that are allowed from any origin, because they do not change state (RFC 9110
   * §9.2.1).
   */
  private static final Set<HttpMethod> SAFE =
      Set.of(HttpMethods.GET, HttpMethods.HEAD, HttpMethods.OPTIONS);

  Route around(Route inner) {
    return extractRequest(
        request -> isCrossOriginChange(request) ? complete(forbidden(request).response()) : inner);
  }

  static boolean isCrossOriginChange(HttpRequest request) {
    return !SAFE.contains(request.method())
        && header(request, "Origin").filter(origin -> !isSameHost(origin, request)).isPresent();
  }

  private static Optional<String> header(HttpRequest request, String name) {
    return request.getHeader(name).map(HttpHeader::value);
  }

  /**
   * Returns true if the host and port in the origin have the same text as the request's {@code
   * Host} header, ignoring case. The scheme of the origin is ignored, because a proxy may terminate
   * TLS.
   */
  private static boolean isSameHost(String origin, HttpRequest request) {
    var host = header(request, "Host").orElse("");
    var schemeEnd = origin.indexOf("://");
    return schemeEnd > 0 && origin.substring(schemeEnd + 3).equalsIgnoreCase(host);
  }

  private static HttpProblem forbidden(HttpRequest request) {
    return HttpProblem.of(
        StatusCodes.FORBIDDEN,
        "This request comes from a web page of another origin (Origin: "
            + header(request, "Origin").orElse("")
            + "), which is not allowed to make changes. Serve the page from this node's own"
            + " address.");
  }
}
