package io.pekkoraft.internal.node.http;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.TrustedNetwork;
import io.pekkoraft.internal.core.common.util.Sha256;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Decides whether an HTTP server accepts an admin request, such as a request that changes something
 * or reads the application's data. The decision depends mainly on the server's admin token (a
 * secret that is configured under {@code pekko-raft.http}) and on whether the server is read-only.
 *
 * <p>The server wraps its routes with {@link #around}, which rejects nothing itself, but attaches
 * the guard to each request as an attribute. The admin routes then consult the attached guard
 * through {@link AdminDirectives}. If a request has no guard, an admin route responds with status
 * 500, so a route that is bound to the wrong server is not left unprotected.
 */
final class AdminGuard extends AllDirectives {
  private static final AttributeKey<AdminGuard> KEY =
      AttributeKey.create("pekko-raft-admin", AdminGuard.class);

  /**
   * The name of a header that can carry the admin token instead of {@code Authorization}, for
   * servers that use {@code Authorization} for their own authentication.
   */
  private static final String TOKEN_HEADER = "X-Admin-Token";

  private final Optional<AdminToken> token;
  private final boolean isTransportChecked;
  private final boolean readOnly;

  /**
   * Creates the guard for a server that {@link RaftHttp} has bound, and whose address it has
   * therefore checked.
   *
   * @param token the token that admin requests must present, or empty to reject all of them
   */
  AdminGuard(Optional<AdminToken> token) {
    this(token, true, false);
  }

  private AdminGuard(Optional<AdminToken> token, boolean isTransportChecked, boolean readOnly) {
    this.token = token;
    this.isTransportChecked = isTransportChecked;
    this.readOnly = readOnly;
  }

  /**
   * Creates the guard for a server that this library has not bound, such as that of Pekko
   * Management. The server's address is unknown, so unless the network is trusted, the guard checks
   * for each request that the token does not cross the network in clear text.
   *
   * @param readOnly whether to reject requests for changes even if they present the token
   */
  static AdminGuard onOtherServer(Config config, boolean readOnly) {
    return new AdminGuard(
        HttpSettings.secretOf(config).map(AdminToken::of),
        TrustedNetwork.isDeclared(config),
        readOnly);
  }

  static boolean guards(HttpRequest request) {
    return request.getAttribute(KEY).isPresent();
  }

  /**
   * Describes what the server allows a client that has the admin token to do. The web console uses
   * this to decide which actions to offer.
   *
   * @param payloads whether the client may read the application's data
   * @param changes whether the client may request changes
   */
  record Access(boolean payloads, boolean changes) {}

  static Access access(HttpRequest request) {
    var guard = request.getAttribute(KEY).orElseThrow();
    var acceptsToken = guard.token.isPresent() && guard.mayCarryToken(request);
    return new Access(acceptsToken, acceptsToken && !guard.readOnly);
  }

  Route around(Route inner) {
    return mapRequest(this::addTo, () -> inner);
  }

  HttpRequest addTo(HttpRequest request) {
    return request.addAttribute(KEY, this);
  }

  /**
   * Checks a request that asks for a change. Returns the error response if the request must be
   * rejected, or empty if it is allowed.
   */
  static Optional<HttpProblem> refusal(HttpRequest request) {
    return request.getAttribute(KEY).filter(guard -> guard.readOnly).isPresent()
        ? Optional.of(readOnly())
        : refusalToRead(request);
  }

  /**
   * Checks a request that does not count as a change, such as a read of the application's data.
   * Returns the error response if the request must be rejected, or empty if it is allowed.
   */
  static Optional<HttpProblem> refusalToRead(HttpRequest request) {
    return request
        .getAttribute(KEY)
        .map(guard -> guard.refusalOf(request))
        .orElseGet(() -> Optional.of(unguarded()));
  }

  private Optional<HttpProblem> refusalOf(HttpRequest request) {
    if (token.isEmpty()) {
      return Optional.of(tokenNotSet());
    }
    if (!mayCarryToken(request)) {
      return Optional.of(notEncrypted());
    }
    var authorization =
        request
            .getHeader(TOKEN_HEADER)
            .map(header -> "Bearer " + header.value())
            .or(() -> request.getHeader("Authorization").map(HttpHeader::value));
    return token
        .filter(required -> !required.matches(authorization))
        .map(required -> unauthorized());
  }

  /**
   * Most servers do not report the client's address, so a request also counts as local by the host
   * that the client has addressed. A client that forges this host still needs the token.
   */
  private boolean mayCarryToken(HttpRequest request) {
    return isTransportChecked
        || request.getUri().getScheme().equals("https")
        || (new AllowedHosts(Set.of()).isAllowed(request)
            && request
                .getAttribute(AttributeKeys.remoteAddress)
                .flatMap(RemoteAddress::getAddress)
                .map(InetAddress::isLoopbackAddress)
                .orElse(true));
  }

  private static HttpProblem notEncrypted() {
    return HttpProblem.of(
        StatusCodes.FORBIDDEN,
        "This request needs the admin token, which must not cross the network without TLS. Use"
            + " HTTPS, or connect to 127.0.0.1 on the node's machine. "
            + TrustedNetwork.ADVICE);
  }

  private static HttpProblem tokenNotSet() {
    return HttpProblem.of(
        StatusCodes.FORBIDDEN,
        "This request needs the admin token, but this node could not create one in"
            + " ~/.pekko-raft/admin-token. Set pekko-raft.http.admin-token-file on this node.");
  }

  private static HttpProblem readOnly() {
    return HttpProblem.of(
        StatusCodes.FORBIDDEN,
        "Pekko Management is read-only on this node. To allow changes, set"
            + " pekko.management.http.route-providers-read-only = false.");
  }

  private static HttpProblem unauthorized() {
    return HttpProblem.of(
            StatusCodes.UNAUTHORIZED,
            "This request needs the admin token. Send the header Authorization: Bearer TOKEN. The"
                + " token is in pekko-raft.http.admin-token on this node, or in the file that"
                + " pekko-raft.http.admin-token-file names. If neither is set, it is in"
                + " ~/.pekko-raft/admin-token of the user who runs the node.")
        .with(RawHeader.create("WWW-Authenticate", "Bearer realm=\"pekko-raft\""));
  }

  private static HttpProblem unguarded() {
    return HttpProblem.of(
        StatusCodes.INTERNAL_SERVER_ERROR,
        "This is an admin route, but its server does not check the admin token. Bind the route"
            + " with io.pekkoraft.internal.node.http.RaftHttp.bind.");
  }

  /**
   * The secret that admin requests must present. This class stores only its SHA-256 digest, and
   * compares digests in constant time.
   */
  static final class AdminToken {
    private static final Pattern BEARER = Pattern.compile("(?i:bearer) +(\\S+) *");

    private final List<byte[]> digests;

    private AdminToken(List<byte[]> digests) {
      this.digests = digests;
    }

    static AdminToken of(String secret) {
      return new AdminToken(List.of(sha256(secret)));
    }

    /** Returns a token that also matches the given secret. */
    AdminToken or(String secret) {
      return new AdminToken(Stream.concat(digests.stream(), Stream.of(sha256(secret))).toList());
    }

    /**
     * Returns true if the value of an {@code Authorization} header is {@code Bearer} followed by
     * this token.
     *
     * @param authorization the header's value, or empty if the request has no such header
     */
    boolean matches(Optional<String> authorization) {
      return authorization
          .map(BEARER::matcher)
          .filter(matcher -> matcher.matches())
          .map(matcher -> sha256(matcher.group(1)))
          .map(sent -> digests.stream().anyMatch(digest -> MessageDigest.isEqual(digest, sent)))
          .orElse(false);
    }

    @Override
    public String toString() {
      return "an admin token";
    }

    private static byte[] sha256(String text) {
      return Sha256.newDigest().digest(text.getBytes(StandardCharsets.UTF_8));
    }
  }
}
