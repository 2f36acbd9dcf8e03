package io.pekkoraft.internal.node.http;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.ProblemDetails;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * An HTTP error response in the Problem Details format (RFC 9457). The library's routes normally
 * report their errors in this format.
 *
 * @param detail a description of what has happened and of what the client can do about it
 * @param headers the response headers that belong to the status, such as {@code Allow} or {@code
 *     Retry-After}
 */
public record HttpProblem(StatusCode status, String detail, List<HttpHeader> headers) {
  // Look up these two status codes by number, because the names of their constants differ between
  // Pekko HTTP 1.0 and later versions.
  static final StatusCode CONTENT_TOO_LARGE = StatusCodes.get(413);
  static final StatusCode UNPROCESSABLE_CONTENT = StatusCodes.get(422);

  private static final ContentType CONTENT_TYPE =
      MediaTypes.applicationWithFixedCharset("problem+json", HttpCharsets.UTF_8).toContentType();

  private static final String RETRY_AFTER_SECONDS = "1";

  public HttpProblem {
    headers = List.copyOf(headers);
  }

  /**
   * Creates a problem with the given status. For status 503, a {@code Retry-After} header is added,
   * which tells the client when to retry.
   */
  public static HttpProblem of(StatusCode status, String detail) {
    var problem = new HttpProblem(status, detail, List.of());
    return status.equals(StatusCodes.SERVICE_UNAVAILABLE)
        ? problem.with(RawHeader.create("Retry-After", RETRY_AFTER_SECONDS))
        : problem;
  }

  /**
   * Creates a problem with status 503, normally for a request that had no effect and can safely be
   * retried.
   */
  public static HttpProblem unavailable(String detail) {
    return of(StatusCodes.SERVICE_UNAVAILABLE, detail);
  }

  /**
   * Converts the failure of a request to a problem.
   *
   * @return empty if this class assigns no specific HTTP status to the failure, as for an exception
   *     in the application's command handler
   */
  public static Optional<HttpProblem> of(RaftException failure) {
    return switch (failure) {
      case NotLeader _ ->
          Optional.of(
              unavailable(
                  "No leader accepted the request, so it had no effect. " + failure.getMessage()));
      case Overloaded _ ->
          Optional.of(
              unavailable("The request had no effect; try again later. " + failure.getMessage()));
      case OutcomeUnknown _ ->
          Optional.of(
              of(
                  StatusCodes.GATEWAY_TIMEOUT,
                  "The outcome of the request is unknown. A write may or may not take effect. Read"
                      + " the state before you repeat the write. "
                      + failure.getMessage()));
      case ResultLost _ ->
          Optional.of(
              of(
                  StatusCodes.INTERNAL_SERVER_ERROR,
                  "The request was executed, but its result is not available. Do not repeat a"
                      + " write. "
                      + failure.getMessage()));
      case CommandRefused refused -> of(refused);
      case ChangeRefused refused -> Optional.of(of(refused));
      default -> Optional.empty();
    };
  }

  private static Optional<HttpProblem> of(CommandRefused refused) {
    return switch (refused.reason()) {
      case TOO_LARGE -> Optional.of(of(CONTENT_TOO_LARGE, refused.getMessage()));
      case DISK_FULL -> Optional.of(of(StatusCodes.INSUFFICIENT_STORAGE, refused.getMessage()));
      case EVICTED, NO_LOCAL_STATE, OTHER_GROUP -> Optional.of(unavailable(refused.getMessage()));
      case NO_SUCH_INDEX, TIMER_COMMAND ->
          Optional.of(of(UNPROCESSABLE_CONTENT, refused.getMessage()));
      case RECOVERY_FAILED ->
          Optional.of(
              unavailable("Stored data of the entity is missing. The request had no effect."));
      case NOT_SERIALIZABLE -> Optional.empty();
    };
  }

  private static HttpProblem of(ChangeRefused refused) {
    return switch (refused.reason()) {
      case IN_PROGRESS, OUTDATED -> of(StatusCodes.CONFLICT, refused.getMessage());
      case TIMED_OUT, NOT_READY, NO_QUORUM, FAILED -> unavailable(refused.getMessage());
      case NO_SUCH_PEER, MALFORMED, ALREADY_MEMBER, NO_VOTER_LEFT, TOO_MANY_PEERS ->
          of(UNPROCESSABLE_CONTENT, refused.getMessage());
    };
  }

  /** Returns a copy with an additional header. */
  public HttpProblem with(HttpHeader header) {
    var more = new ArrayList<>(headers);
    more.add(header);
    return new HttpProblem(status, detail, more);
  }

  /**
   * Returns the HTTP response for this problem, with a body of type {@code
   * application/problem+json}.
   */
  public HttpResponse response() {
    var details =
        new ProblemDetails(
            Optional.of("about:blank"), Optional.of(status.reason()), status.intValue(), detail);
    return HttpResponse.create()
        .withStatus(status)
        .withHeaders(headers)
        .withEntity(HttpEntities.create(CONTENT_TYPE, AdminJson.write(details)));
  }
}
