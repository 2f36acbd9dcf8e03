package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RequestEntity;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.http.scaladsl.model.EntityStreamException;
import org.apache.pekko.http.scaladsl.model.EntityStreamSizeException;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.util.ByteString;

/**
 * Wraps a route so that the whole request body is read into memory before the route runs. A body
 * that is too large is rejected with status 413.
 *
 * <p>An oversized body is usually read and discarded before the response is sent, because some
 * clients report a broken connection if the response arrives while they are still sending. The
 * response is sent earlier if the body exceeds {@link #MAX_READ_FACTOR} times the limit, or if the
 * client has announced an oversized body and is waiting for {@code 100 Continue}.
 */
final class RequestBodyLimit extends AllDirectives {
  /** An oversized body is read and discarded only up to this multiple of {@code maxBytes}. */
  private static final int MAX_READ_FACTOR = 8;

  private final long maxBytes;
  private final Duration timeout;

  /**
   * Creates a limit on the size of a request body and on the time to receive it.
   *
   * @param maxBytes the maximum size of a body in bytes
   * @param timeout the maximum time to receive a body
   */
  RequestBodyLimit(long maxBytes, Duration timeout) {
    this.maxBytes = maxBytes;
    this.timeout = timeout;
  }

  /**
   * Wraps a route like {@link #around}, but does not read or limit the bodies of requests for
   * {@code paths}. The routes for these paths must apply their own limits.
   */
  Route aroundExcept(Set<String> paths, Route inner) {
    var limited = around(inner);
    return extractUnmatchedPath(requested -> paths.contains(requested) ? inner : limited);
  }

  Route around(Route inner) {
    return extractRequest(request ->
        extractMaterializer(materializer ->
            onSuccess(
                read(request, materializer),
                body -> mapRequest(streamed -> streamed.withEntity(body), () -> inner))));
  }

  private CompletionStage<RequestEntity> read(HttpRequest request, Materializer materializer) {
    var entity = request.entity();
    if (entity instanceof HttpEntity.Strict strict) {
      return strict.getData().size() > maxBytes
          ? CompletableFuture.failedStage(tooLarge())
          : CompletableFuture.completedStage(entity);
    }
    var contentLength = entity.getContentLengthOption().orElse(0);
    if (contentLength > maxBytes
        && (contentLength > MAX_READ_FACTOR * maxBytes || awaitsContinue(request))) {
      return CompletableFuture.failedStage(tooLarge());
    }
    return entity
        .withSizeLimit(MAX_READ_FACTOR * maxBytes)
        .getDataBytes()
        .completionTimeout(timeout)
        .runFold(new BodyBuffer(), BodyBuffer::add, materializer)
        .handle((buffer, failure) -> strictEntity(entity, buffer, failure));
  }

  private static boolean awaitsContinue(HttpRequest request) {
    return request.getHeader("Expect").isPresent();
  }

  private RequestEntity strictEntity(RequestEntity entity, BodyBuffer buffer, Throwable failure) {
    if (failure != null) {
      throw toProblemIfKnown(ExceptionCauses.unwrapped(failure));
    }
    if (buffer.size > maxBytes) {
      throw tooLarge();
    }
    return HttpEntities.create(entity.getContentType(), buffer.bytes);
  }

  /**
   * Accumulates the chunks of a request body. Once the body exceeds {@code maxBytes}, the buffer
   * discards the bytes and only counts them.
   */
  private final class BodyBuffer {
    private ByteString bytes = ByteString.emptyByteString();
    private long size;

    private BodyBuffer add(ByteString part) {
      size += part.size();
      bytes = size > maxBytes ? ByteString.emptyByteString() : bytes.concat(part);
      return this;
    }
  }

  private RuntimeException toProblemIfKnown(Throwable failure) {
    if (failure instanceof EntityStreamSizeException) {
      return tooLarge();
    }
    if (failure instanceof TimeoutException) {
      return new ProblemException(
          StatusCodes.REQUEST_TIMEOUT,
          "The body did not arrive within " + timeout.toSeconds() + " seconds.");
    }
    if (failure instanceof EntityStreamException malformed) {
      return new ProblemException(StatusCodes.BAD_REQUEST, malformed.info().summary());
    }
    return new CompletionException(failure);
  }

  private ProblemException tooLarge() {
    return new ProblemException(
        HttpProblem.CONTENT_TOO_LARGE, "The body may have at most " + maxBytes + " bytes.");
  }
}
