package io.pekkoraft.tool.dashboard;

import java.time.Duration;
import java.util.List;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.marshalling.sse.EventStreamMarshalling;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Methods for serving long-lived streams of server-sent events, which the dashboard and the HTTP
 * routes of the demos share.
 */
public final class ServerSentEvents {
  /**
   * The idle time after which a heartbeat is sent. It is shorter than the usual idle timeouts of
   * servers and proxies, so that they keep the connection open.
   */
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);

  private ServerSentEvents() {}

  /**
   * Returns a route that responds with the stream of events. The response headers ask proxies
   * neither to cache nor to buffer the stream.
   */
  public static Route route(Source<ServerSentEvent, NotUsed> events) {
    return Directives.respondWithHeaders(
        List.of(
            RawHeader.create("Cache-Control", "no-store"),
            RawHeader.create("X-Accel-Buffering", "no")),
        () -> Directives.completeOK(events, EventStreamMarshalling.toEventStream()));
  }

  /**
   * Adds heartbeats to a stream while it has no events, and completes the stream when the client
   * has stopped reading. Otherwise the connection of a suspended browser could stay open forever.
   *
   * @param timeout the maximum time that an event may wait for the client before the stream is
   *     completed
   */
  public static <M> Source<ServerSentEvent, M> live(
      Source<ServerSentEvent, M> events, Duration timeout) {
    return events
        .keepAlive(HEARTBEAT_INTERVAL, ServerSentEvent::heartbeat)
        .backpressureTimeout(timeout)
        .recoverWithRetries(1, BackpressureTimeoutException.class, Source::empty);
  }
}
