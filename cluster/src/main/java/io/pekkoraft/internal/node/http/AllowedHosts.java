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
 * Protects an HTTP server against DNS rebinding where a route needs no admin token. A request is
 * rejected if its {@code Host} header is not a loopback name, a loopback address or a configured
 * host name.
 *
 * <p>In a DNS rebinding attack, the host name of an attacker's web page resolves to 127.0.0.1, so
 * the browser lets the page send requests to this server. The {@code Host} header of those requests
 * still contains the attacker's host name, and this class therefore rejects them.
 */
final class AllowedHosts extends AllDirectives {
  /** Matches a {@code Host} header: a name or address, and an optional port. */
  private static final Pattern HOST = Pattern.compile("(\\[[^\\]]*\\]|[^:]*)(?::[0-9]*)?");

  private static final Pattern LOOPBACK =
      Pattern.compile("(?:.*\\.)?localhost|127(?:\\.[0-9]{1,3}){1,3}");

  private final Set<String> configured;

  /**
   * Creates the check for a server.
   *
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
    // Allow a request without a Host header. Every browser sends this header, so such a request
    // does not come from a web page.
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

  /** Returns the host name in lower case, without the trailing dot of a fully qualified name. */
  private static String normalized(String name) {
    var lower = name.strip().toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }

  /**
   * Returns true if the name is an IPv6 loopback address in brackets. Parsing an address in
   * brackets causes no DNS lookup.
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
        "This server does not answer requests for the host \""
            + request.getHeader("Host").map(HttpHeader::value).orElse("")
            + "\". If that is a name of this server, add it without the port to"
            + " pekko-raft.http.allowed-hosts on this node, or set pekko-raft.http.admin-token.");
  }
}
