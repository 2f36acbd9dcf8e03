package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.ProblemDetails;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLHandshakeException;

/**
 * The HTTP client of the command-line tool. It sends each request to the configured nodes in order,
 * until one node serves the request. For example, if the first node is down or responds with 503,
 * the request is sent to the second node.
 *
 * <p>Every POST request is treated as a change. If a change may already have taken effect, it is
 * not sent to the next node, because it could then be executed twice. In that case the request
 * fails with {@link ExitCode#UNKNOWN}.
 *
 * <p>{@link #download} is an exception to both rules: it does not treat its POST request as a
 * change, and it fails on any error response from a node, including 503.
 */
final class Endpoints {

  private static final int UNAVAILABLE = 503;

  private final HttpClient client;
  private final List<URI> endpoints;
  private final Duration timeout;
  private final Function<URI, Optional<String>> tokenFor;

  Endpoints(
      HttpClient client,
      List<URI> endpoints,
      Duration timeout,
      Function<URI, Optional<String>> tokenFor) {
    this.client = client;
    this.endpoints = List.copyOf(endpoints);
    this.timeout = timeout;
    this.tokenFor = tokenFor;
  }

  /**
   * An HTTP response together with its parsed body.
   *
   * @param result the parsed body, or empty unless the response has a 2xx status and contains JSON
   *     of the expected type
   */
  record Response<T>(HttpResponse<byte[]> http, Optional<T> result) {
    static <T> Response<T> of(HttpResponse<byte[]> http, Class<T> type) {
      return new Response<>(
          http, http.statusCode() / 100 == 2 ? parse(http, type) : Optional.empty());
    }

    int status() {
      return http.statusCode();
    }

    /**
     * Returns the error message as a single line if the response is an error in the format that
     * nodes use, or empty otherwise.
     */
    Optional<String> problem() {
      return parse(http, ProblemDetails.class)
          .filter(problem -> status() >= 400 && problem.status() == status())
          .map(problem -> PrintableText.line(problem.detail()));
    }

    /**
     * Returns true if the response contains either the expected result or an error in the format
     * that nodes use. Any other response is assumed to come from a proxy or from an unrelated
     * server.
     */
    boolean isFromNode() {
      return result.isPresent() || problem().isPresent();
    }

    /**
     * Returns the result of a successful request.
     *
     * @throws CommandException if the node responded with an error. The exception has the node's
     *     message, and the exit code that corresponds to the HTTP status
     */
    T value() {
      return result.orElseThrow(this::failure);
    }

    private CommandException failure() {
      var detail = problem().orElseThrow();
      return switch (status()) {
        case 401 ->
            new CommandException(
                ExitCode.FAILED,
                detail
                    + "\n"
                    + "Set the token with --token or PEKKO_RAFT_ADMIN_TOKEN. If this endpoint is"
                    + " your own node, without a configured token, run:\n"
                    + "export PEKKO_RAFT_ADMIN_TOKEN=$(cat ~/.pekko-raft/admin-token)");
        case 500, 504 -> new CommandException(ExitCode.UNKNOWN, detail);
        default -> new CommandException(ExitCode.FAILED, detail);
      };
    }

    private static <T> Optional<T> parse(HttpResponse<byte[]> http, Class<T> type) {
      try {
        return Optional.of(AdminJson.read(http.body(), type));
      } catch (IllegalArgumentException e) {
        return Optional.empty();
      }
    }
  }

  <T> Response<T> get(String path, Class<T> result) {
    return ask(new Request(false, path, new byte[0]), result);
  }

  <T> Response<T> post(String path, Object body, Class<T> result) {
    return ask(new Request(true, path, AdminJson.write(body)), result);
  }

  /**
   * Sends a POST request like {@link #post}, but with a body that is already serialized and need
   * not be JSON.
   */
  <T> Response<T> postBytes(String path, byte[] body, Class<T> result) {
    return ask(new Request(true, path, body), result);
  }

  private record Request(boolean isPost, String path, byte[] body) {}

  /**
   * Signals that one endpoint returned no response, or a response that is not recognized as coming
   * from a node.
   */
  private static final class NoResponseException extends Exception {
    private final boolean mayHaveTakenEffect;

    private NoResponseException(URI endpoint, String reason, boolean mayHaveTakenEffect) {
      super(endpoint + ": " + reason);
      this.mayHaveTakenEffect = mayHaveTakenEffect;
    }
  }

  /**
   * Sends a request to each endpoint in turn, until a node responds with a status other than 503.
   *
   * @return that response, or a 503 response if every node that responded returned 503
   * @throws CommandException if no node responds, or if the request may have taken effect although
   *     no response from a node arrived
   */
  private <T> Response<T> ask(Request request, Class<T> result) {
    var failures = new ArrayList<String>();
    var mayHaveTakenEffect = false;
    var unavailable = Optional.<Response<T>>empty();
    for (var endpoint : endpoints) {
      try {
        var response = send(endpoint, request, result);
        requireJournal(endpoint, request, response);
        if (response.status() != UNAVAILABLE) {
          return response;
        }
        unavailable = Optional.of(response); // Try the next node, which may know a leader.
      } catch (NoResponseException e) {
        failures.add(e.getMessage());
        mayHaveTakenEffect |= e.mayHaveTakenEffect;
        if (mayHaveTakenEffect) {
          break;
        }
      }
    }
    if (unavailable.isPresent() && !mayHaveTakenEffect) {
      return unavailable.get();
    }
    throw noResponse(failures, mayHaveTakenEffect);
  }

  private <T> Response<T> send(URI endpoint, Request request, Class<T> result)
      throws NoResponseException {
    var isChange = request.isPost();
    try {
      var response =
          Response.of(
              client.send(httpRequest(endpoint, request), BodyHandlers.ofByteArray()), result);
      if (response.isFromNode()) {
        return response;
      }
      throw new NoResponseException(endpoint, notFromNode(response), isChange);
    } catch (IOException e) {
      throw new NoResponseException(endpoint, reason(e), isChange && !isNotSent(e));
    } catch (InterruptedException e) {
      throw new CommandException(
          ExitCode.UNKNOWN,
          "The command was interrupted."
              + (isChange
                  ? " The change may have taken effect. Check the current state before you repeat"
                      + " the command."
                  : ""));
    }
  }

  /**
   * Starts a download by sending a POST request to each endpoint in turn, until a node responds.
   * The request must not change anything, because it is sent to the next endpoint even if the
   * previous endpoint may have received it.
   *
   * @return the body of the response. A read from this stream fails if no data arrives within the
   *     timeout
   * @throws CommandException if no node responds, or if a node rejects the request
   */
  InputStream download(String path, String mediaType) {
    return download(path, mediaType, _ -> {});
  }

  /** Like {@link #download(String, String)}, but cancels the download if {@code check} throws. */
  InputStream download(String path, String mediaType, Consumer<HttpHeaders> check) {
    var request = new Request(true, path, new byte[0]);
    var failures = new ArrayList<String>();
    for (var endpoint : endpoints) {
      var download = new ResponseDownload(timeout);
      try {
        var response =
            new Response<>(
                client.send(
                    httpRequest(endpoint, request),
                    head ->
                        head.headers().allValues("Content-Type").contains(mediaType)
                            ? download.subscriber()
                            : BodySubscribers.ofByteArray()),
                Optional.empty());
        if (download.hasBegun()) {
          try {
            check.accept(response.http().headers());
          } catch (RuntimeException e) {
            download.close();
            throw e;
          }
          return download;
        } else if (response.isFromNode()) {
          requireJournal(endpoint, request, response);
          throw response.failure();
        }
        failures.add(endpoint + ": " + notFromNode(response));
      } catch (IOException e) {
        failures.add(endpoint + ": " + reason(e));
      } catch (InterruptedException e) {
        throw new CommandException(ExitCode.FAILED, "The command was interrupted.");
      }
    }
    throw noResponse(failures, false);
  }

  /** Throws if the request has failed because the node does not have the journal module. */
  private void requireJournal(URI endpoint, Request request, Response<?> response) {
    if (!MissingJournal.mayExplain(request.path(), response)) {
      return;
    }
    Optional<String> explanation;
    try {
      explanation =
          send(
                  endpoint,
                  new Request(false, "/raft/cluster", new byte[0]),
                  MissingJournal.Overview.class)
              .result()
              .flatMap(MissingJournal.Overview::explanation);
    } catch (NoResponseException e) {
      return; // The caller reports the node's own response.
    }
    if (explanation.isPresent()) {
      throw new CommandException(ExitCode.FAILED, explanation.get());
    }
  }

  private static String notFromNode(Response<?> response) {
    return "the response with status "
        + response.status()
        + " does not come from a Pekko Raft node of a version that this ctl knows";
  }

  private HttpRequest httpRequest(URI endpoint, Request request) {
    var builder =
        HttpRequest.newBuilder(resolve(endpoint, request.path()))
            .timeout(timeout)
            .method(request.isPost() ? "POST" : "GET", BodyPublishers.ofByteArray(request.body()));
    tokenFor
        .apply(endpoint)
        .ifPresent(secret -> builder.header("Authorization", "Bearer " + secret));
    return builder.build();
  }

  /**
   * Appends {@code path} to the endpoint's own path, because a proxy may serve a node under a
   * prefix.
   */
  private static URI resolve(URI endpoint, String path) {
    return URI.create(endpoint.toString().replaceFirst("/+$", "") + path);
  }

  private static boolean isNotSent(IOException failure) {
    return failure instanceof ConnectException
        || failure instanceof HttpConnectTimeoutException
        || failure instanceof SSLHandshakeException;
  }

  private String reason(IOException failure) {
    if (failure instanceof SSLHandshakeException) {
      return "the TLS handshake failed ("
          + failure.getMessage()
          + "); specify the TLS files of the group with --cacert, --cert and --key";
    }
    if (failure instanceof HttpConnectTimeoutException) {
      return "no connection within " + client.connectTimeout().orElse(timeout).toSeconds() + " s";
    }
    if (failure instanceof HttpTimeoutException) {
      return "no response within " + timeout.toSeconds() + " s";
    }
    for (var cause : ExceptionCauses.of(failure)) {
      if (cause instanceof UnresolvedAddressException) {
        return "unknown host";
      }
      if (cause instanceof SocketException && !(cause instanceof ConnectException)) {
        // For example, there is no route to the host.
        return "the connection failed (" + cause.getMessage() + ")";
      }
    }
    return failure instanceof ConnectException
        ? "connection refused"
        : "the connection failed (" + ExceptionCauses.root(failure) + ")";
  }

  private static CommandException noResponse(List<String> failures, boolean mayHaveTakenEffect) {
    var reasons = String.join("\n  ", failures);
    return mayHaveTakenEffect
        ? new CommandException(
            ExitCode.UNKNOWN,
            "The request may have taken effect. Check the current state before you repeat the"
                + " command.\n"
                + "  "
                + reasons)
        : new CommandException(
            ExitCode.NOT_REACHABLE,
            "No node answered. Start a node at one of these endpoints, or set others with"
                + " --endpoint or PEKKO_RAFT_ENDPOINTS.\n  "
                + reasons);
  }
}
