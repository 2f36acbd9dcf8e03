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

/** Long-lived streams of server-sent events. */
public final class ServerSentEvents {
  /** Shorter than the usual idle timeouts of servers and proxies. */
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);

  private ServerSentEvents() {}

  /** Responds with the events, and asks proxies neither to cache nor to buffer them. */
  public static Route route(Source<ServerSentEvent, NotUsed> events) {
    return Directives.respondWithHeaders(
        List.of(
            RawHeader.create("Cache-Control", "no-store"),
            RawHeader.create("X-Accel-Buffering", "no")),
        () -> Directives.completeOK(events, EventStreamMarshalling.toEventStream()));
  }

  /**
   * Adds heartbeats while there are no events, and ends the stream when the client has stopped
   * reading. Otherwise the connection of a suspended browser could stay open forever.
   *
   * @param timeout how long an event may wait for the client before the stream ends
   */
  public static <M> Source<ServerSentEvent, M> live(
      Source<ServerSentEvent, M> events, Duration timeout) {
    return events
        .keepAlive(HEARTBEAT_INTERVAL, ServerSentEvent::heartbeat)
        .backpressureTimeout(timeout)
        .recoverWithRetries(1, BackpressureTimeoutException.class, Source::empty);
  }
}
