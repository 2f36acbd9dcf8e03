package io.pekkoraft.internal.node.http;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Protects a server without an admin token: it refuses a request whose {@code Host} header is
 * neither a loopback name or address nor a configured name.
 *
 * <p>This prevents DNS rebinding. If the host name of a foreign web page resolves to 127.0.0.1, the
 * browser lets the page send requests to this server. The {@code Host} header of these requests
 * still has the page's host name, so they are refused.
 */
final class AllowedHosts extends AllDirectives {
  /** Matches a {@code Host} header: a name or address, and an optional port. */
  private static final Pattern HOST = Pattern.compile("(\\[[^\\]]*\\]|[^:]*)(?::[0-9]*)?");

  private static final Pattern LOOPBACK =
      Pattern.compile("(?:.*\\.)?localhost|127(?:\\.[0-9]{1,3}){1,3}");

  private final Set<String> configured;

  /**
   * @param configured the host names to allow in addition to the loopback names, without ports
   */
  AllowedHosts(Set<String> configured) {
    this.configured = configured.stream().map(AllowedHosts::normalized).collect(Collectors.toSet());
  }

  Route around(Route inner) {
    return extractRequest(
        request -> isAllowed(request) ? inner : complete(refusal(request).response()));
  }

  boolean isAllowed(HttpRequest request) {
    // Every browser sends Host, so a request without it does not come from a web page.
    return request.getHeader("Host").map(HttpHeader::value).map(this::isAllowed).orElse(true);
  }

  private boolean isAllowed(String header) {
    var host = HOST.matcher(header.strip());
    if (!host.matches()) {
      return false;
    }
    var name = normalized(host.group(1));
    return configured.contains(name) || LOOPBACK.matcher(name).matches() || isIpv6Loopback(name);
  }

  /** The name in lower case, without the dot at the end of a fully qualified name. */
  private static String normalized(String name) {
    var lower = name.strip().toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }

  /**
   * Whether the name is an IPv6 loopback address in brackets. Parsing such an address needs no DNS
   * lookup.
   */
  private static boolean isIpv6Loopback(String name) {
    try {
      return name.startsWith("[") && InetAddress.getByName(name).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static HttpProblem refusal(HttpRequest request) {
    return HttpProblem.of(
        StatusCodes.MISDIRECTED_REQUEST,
        "This server has no admin token, so it does not answer requests for the host \""
            + request.getHeader("Host").map(HttpHeader::value).orElse("")
            + "\". If that is a name of this server, add it without the port to"
            + " pekko-raft.http.allowed-hosts on this node, or set pekko-raft.http.admin-token.");
  }
}
