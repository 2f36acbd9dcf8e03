package io.pekkoraft.http;

import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Directives for a route that serves admin requests. The route itself checks the admin token, so it
 * is protected under every path that it is mounted at.
 */
public abstract class AdminDirectives extends AllDirectives {
  protected AdminDirectives() {}

  /**
   * Accepts POST. If {@code pekko-raft.http} has an admin token, a request without this token gets
   * status 401. The route must be bound by {@link RaftHttp}: any other server doesn't know the
   * token, and answers each request to this route with status 500.
   */
  protected final Route adminPost(Supplier<Route> inner) {
    return post(
        () ->
            extractRequest(
                request ->
                    AdminGuard.refusal(request)
                        .map(problem -> complete(problem.response()))
                        .orElseGet(inner)));
  }
}
