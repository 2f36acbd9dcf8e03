package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.PrintableText;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.SSLHandshakeException;

/**
 * Sends requests to the nodes of a group, trying the nodes in order until one serves the request. A
 * change that a node may have executed is not sent to the next node.
 */
final class Endpoints {
  /** Keeps all digits of the numbers in events. */
  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private static final int UNAVAILABLE = 503;

  private final HttpClient client;
  private final List<URI> endpoints;
  private final Duration timeout;
  private final Optional<String> token;

  Endpoints(HttpClient client, List<URI> endpoints, Duration timeout, Optional<String> token) {
    this.client = client;
    this.endpoints = List.copyOf(endpoints);
    this.timeout = timeout;
    this.token = token;
  }

  record Response(HttpResponse<byte[]> http) {
    int status() {
      return http.statusCode();
    }

    boolean isOk() {
      return status() >= 200 && status() < 300;
    }

    /** Whether the response is a problem document (RFC 9457). */
    boolean isProblem() {
      var json = json();
      return status() >= 400
          && json.path("status").asInt() == status()
          && json.path("detail").isTextual();
    }

    /** The message of an error, in one line. */
    String detail() {
      return PrintableText.line(json().path("detail").asText());
    }

    boolean has(String field) {
      return json().has(field);
    }

    byte[] body() {
      return http.body();
    }

    /** The content as JSON; a missing node when it is not JSON. */
    JsonNode json() {
      try {
        return JSON.readTree(body());
      } catch (IOException e) {
        return MissingNode.getInstance();
      }
    }
  }

  /**
   * @param isFromNode tests whether a successful response comes from a Pekko Raft node
   */
  Response get(String path, Predicate<Response> isFromNode) {
    return ask(new EndpointRequest(Method.GET, path, new byte[0], isFromNode));
  }

  /**
   * @param isFromNode tests whether a successful response comes from a Pekko Raft node
   */
  Response post(String path, JsonNode body, Predicate<Response> isFromNode) {
    var bytes = body.toString().getBytes(StandardCharsets.UTF_8);
    return ask(new EndpointRequest(Method.POST, path, bytes, isFromNode));
  }

  enum Method {
    GET,
    POST
  }

  /**
   * @param isFromNode tests whether a successful response comes from a Pekko Raft node, and not
   *     from another server or a proxy
   */
  record EndpointRequest(Method method, String path, byte[] body, Predicate<Response> isFromNode) {

    boolean isAnsweredBy(Response response) {
      return response.isOk() ? isFromNode.test(response) : response.isProblem();
    }
  }

  /** The failure of a request to one endpoint. */
  private static final class NoResponseException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean mayHaveTakenEffect;

    private NoResponseException(URI endpoint, String reason, boolean mayHaveTakenEffect) {
      super(endpoint + ": " + reason);
      this.mayHaveTakenEffect = mayHaveTakenEffect;
    }
  }

  /**
   * Sends a request to one endpoint after the other, until a node responds with a status other than
   * 503.
   *
   * @return the response; 503 if every node that responded returned 503
   * @throws CommandException when no node responds, or when the request may have taken effect
   *     without a response
   */
  Response ask(EndpointRequest endpointRequest) {
    var failures = new ArrayList<String>();
    var mayHaveTakenEffect = false;
    var unavailable = Optional.<Response>empty();
    for (var endpoint : endpoints) {
      try {
        var response = send(endpoint, endpointRequest);
        if (response.status() != UNAVAILABLE) {
          return response;
        }
        unavailable = Optional.of(response); // Another node may know a leader.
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

  private Response send(URI endpoint, EndpointRequest endpointRequest) throws NoResponseException {
    var isChange = endpointRequest.method() != Method.GET;
    try {
      var response =
          new Response(client.send(request(endpoint, endpointRequest), BodyHandlers.ofByteArray()));
      if (endpointRequest.isAnsweredBy(response)) {
        return response;
      }
      throw new NoResponseException(endpoint, notFromNode(response), isChange);
    } catch (IOException e) {
      throw new NoResponseException(endpoint, reason(e), isChange && !isNotSent(e));
    } catch (InterruptedException e) {
      throw new CommandException(
          ExitCode.UNKNOWN,
          "The command was interrupted."
              + (isChange ? " The change may have taken effect. Check before you repeat it." : ""));
    }
  }

  /**
   * Sends a POST that changes nothing to one endpoint after the other, until a node responds.
   *
   * @return the content, whose reads fail after the timeout if nothing arrives
   * @throws CommandException when no node responds, or a node refuses the request
   */
  InputStream download(String path, String mediaType) {
    var request = new EndpointRequest(Method.POST, path, new byte[0], any -> false);
    var failures = new ArrayList<String>();
    for (var endpoint : endpoints) {
      var download = new Download(timeout);
      try {
        var response =
            new Response(
                client.send(
                    request(endpoint, request),
                    head ->
                        head.headers().allValues("Content-Type").contains(mediaType)
                            ? download.subscriber()
                            : BodySubscribers.ofByteArray()));
        if (download.hasBegun()) {
          return download;
        } else if (response.isProblem()) {
          requireOk(response);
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

  private static String notFromNode(Response response) {
    return "the response with status "
        + response.status()
        + " does not come from a Pekko Raft node";
  }

  private HttpRequest request(URI endpoint, EndpointRequest endpointRequest) {
    var request =
        HttpRequest.newBuilder(resolve(endpoint, endpointRequest.path()))
            .timeout(timeout)
            .method(
                endpointRequest.method().name(),
                BodyPublishers.ofByteArray(endpointRequest.body()));
    token.ifPresent(secret -> request.header("Authorization", "Bearer " + secret));
    return request.build();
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
    for (var cause : Causes.of(failure)) {
      if (cause instanceof UnresolvedAddressException) {
        return "unknown host";
      }
      if (cause instanceof SocketException && !(cause instanceof ConnectException)) {
        return "the connection failed (" + cause.getMessage() + ")"; // For example no route.
      }
    }
    return failure instanceof ConnectException
        ? "connection refused"
        : "the connection failed (" + Causes.root(failure) + ")";
  }

  private static CommandException noResponse(List<String> failures, boolean mayHaveTakenEffect) {
    var reasons = String.join("\n  ", failures);
    return mayHaveTakenEffect
        ? new CommandException(
            ExitCode.UNKNOWN,
            "The request may have taken effect. Check before you repeat it.\n  " + reasons)
        : new CommandException(
            ExitCode.NOT_REACHABLE,
            "No node answered. Start a node at one of these endpoints, or set others with"
                + " --endpoint or PEKKO_RAFT_ENDPOINTS.\n  "
                + reasons);
  }

  /**
   * Returns the response if the request was successful.
   *
   * @throws CommandException with the node's message and the matching exit code
   */
  static Response requireOk(Response response) {
    if (response.isOk()) {
      return response;
    }
    var detail = response.detail();
    throw switch (response.status()) {
      case 401 ->
          new CommandException(
              ExitCode.FAILED, detail + "\nSet the token with --token or PEKKO_RAFT_ADMIN_TOKEN.");
      case 500, 504 -> new CommandException(ExitCode.UNKNOWN, detail);
      default -> new CommandException(ExitCode.FAILED, detail);
    };
  }
}
