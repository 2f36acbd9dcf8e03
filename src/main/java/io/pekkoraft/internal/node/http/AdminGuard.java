package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.util.Sha256;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Checks whether requests have the admin token of the server. The guard attaches itself to each
 * request as an attribute, so that {@link AdminDirectives} can find it.
 */
final class AdminGuard extends AllDirectives {
  private static final AttributeKey<AdminGuard> KEY =
      AttributeKey.create("pekko-raft-admin", AdminGuard.class);

  /** An alternative to {@code Authorization}, for servers that use that header themselves. */
  private static final String TOKEN_HEADER = "X-Admin-Token";

  private final Optional<AdminToken> token;
  private final boolean isLoopbackOrHasToken;
  private final boolean readOnly;

  /**
   * The guard of a server that {@link RaftHttp} has bound.
   *
   * @param token the token that admin requests need; empty when they need none
   */
  AdminGuard(Optional<AdminToken> token) {
    this(token, true, false);
  }

  private AdminGuard(Optional<AdminToken> token, boolean isLoopbackOrHasToken, boolean readOnly) {
    this.token = token;
    this.isLoopbackOrHasToken = isLoopbackOrHasToken;
    this.readOnly = readOnly;
  }

  /**
   * The guard for a server that other machines may be able to reach. Without a token, it refuses
   * all admin requests.
   *
   * @param readOnly whether it refuses changes even with the token
   */
  static AdminGuard onOtherServer(Optional<AdminToken> token, boolean readOnly) {
    return new AdminGuard(token, token.isPresent(), readOnly);
  }

  static boolean guards(HttpRequest request) {
    return request.getAttribute(KEY).isPresent();
  }

  /** What a client with the token may do, so that a page offers only what works. */
  record Access(boolean payloads, boolean changes) {}

  static Access access(HttpRequest request) {
    var guard = request.getAttribute(KEY).orElseThrow();
    return new Access(guard.isLoopbackOrHasToken, guard.isLoopbackOrHasToken && !guard.readOnly);
  }

  Route around(Route inner) {
    return mapRequest(this::addTo, () -> inner);
  }

  HttpRequest addTo(HttpRequest request) {
    return request.addAttribute(KEY, this);
  }

  /** Why a request for a change is refused; empty when it is allowed. */
  static Optional<HttpProblem> refusal(HttpRequest request) {
    return request.getAttribute(KEY).filter(guard -> guard.readOnly).isPresent()
        ? Optional.of(readOnly())
        : refusalToRead(request);
  }

  /** Why a request for the application's data is refused; empty when it is allowed. */
  static Optional<HttpProblem> refusalToRead(HttpRequest request) {
    return request
        .getAttribute(KEY)
        .map(guard -> guard.refusalOf(request))
        .orElseGet(() -> Optional.of(unguarded()));
  }

  private Optional<HttpProblem> refusalOf(HttpRequest request) {
    if (!isLoopbackOrHasToken) {
      return Optional.of(tokenNotSet());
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

  private static HttpProblem tokenNotSet() {
    return HttpProblem.of(
        StatusCodes.FORBIDDEN,
        "Other machines may be able to reach this server, so it serves this request only with an"
            + " admin token. Set pekko-raft.http.admin-token or admin-token-file on this node.");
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
                + " pekko-raft.http.admin-token-file names.")
        .with(RawHeader.create("WWW-Authenticate", "Bearer realm=\"pekko-raft\""));
  }

  private static HttpProblem unguarded() {
    return HttpProblem.of(
        StatusCodes.INTERNAL_SERVER_ERROR,
        "This is an admin route, but its server does not check the admin token. Bind the route"
            + " with io.pekkoraft.internal.node.http.RaftHttp.bind.");
  }

  /** The secret that admin requests need. */
  static final class AdminToken {
    /** A token as in RFC 6750 §2.1. */
    private static final Pattern VALID = Pattern.compile("[A-Za-z0-9._~+/-]{16,512}=*");

    private static final Pattern BEARER = Pattern.compile("(?i:bearer) +(\\S+) *");

    private final byte[] digest;

    private AdminToken(byte[] digest) {
      this.digest = digest;
    }

    /**
     * @throws IllegalArgumentException when the secret is not a valid token; the message does not
     *     contain the secret
     */
    static AdminToken of(String secret) {
      if (!VALID.matcher(secret).matches()) {
        var length = secret.replaceFirst("=+$", "").length();
        var violation =
            length < 16 || length > 512
                ? "has " + length + " characters, but needs 16 to 512, not counting = at its end"
                : "may only have letters, digits and ._~+/-, and = at its end";
        throw new IllegalArgumentException(
            "The admin token "
                + violation
                + ". Put the output of `openssl rand -hex 32` into pekko-raft.http.admin-token, or"
                + " into the file that pekko-raft.http.admin-token-file names.");
      }
      return new AdminToken(sha256(secret));
    }

    /**
     * Whether the {@code Authorization} header has the value {@code Bearer} followed by this token.
     *
     * @param authorization the header's value; empty if the request has no such header
     */
    boolean matches(Optional<String> authorization) {
      return authorization
          .map(BEARER::matcher)
          .filter(matcher -> matcher.matches())
          .map(matcher -> MessageDigest.isEqual(digest, sha256(matcher.group(1))))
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
