package io.pekkoraft.tool.dashboard;

import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.http.StaticFiles;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.marshalling.sse.EventStreamMarshalling;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A web page that shows the peers of a group, their logs and their messages. The route serves the
 * page at {@code /}, and its data at {@code GET /raft/events}.
 */
public final class Dashboard {
  private static final AtomicLong OBSERVER_COUNT = new AtomicLong();

  private static final List<String> FILES =
      List.of(
          "actions.js",
          "canvas.js",
          "dashboard.css",
          "events.js",
          "index.html",
          "log.js",
          "main.js",
          "names.js",
          "peers.js",
          "plots.js",
          "ring.js",
          "state.js",
          "stream.js",
          "timeline.js",
          "vendor-uplot-LICENSE.txt",
          "vendor-uplot.css",
          "vendor-uplot.js");

  private Dashboard() {}

  /** The dependencies of a {@link GroupObserver}. */
  record Setup(
      RaftGroup group, boolean peerControls, PeerSettings raft, DashboardSettings settings) {}

  /**
   * Creates the route. The page also needs {@code /kv} and the routes of {@code RaftManagement}.
   *
   * @param peerControls whether the server has {@code /demo/peers}, to stop and isolate peers
   * @param label returns the label of a command, which is cut after 48 characters
   */
  public static Route of(
      ActorSystem<?> system,
      RaftGroup group,
      boolean peerControls,
      Function<Object, Optional<String>> label) {
    var raft = PeerSettings.create(system);
    return of(system, new Setup(group, peerControls, raft, DashboardSettings.DEFAULT), label);
  }

  static Route of(ActorSystem<?> system, Setup setup, Function<Object, Optional<String>> label) {
    var files = new StaticFiles(Dashboard.class, FILES);
    return Directives.concat(
        Directives.pathSingleSlash(() -> Directives.get(() -> files.file("index.html"))),
        Directives.path(
            PathMatchers.segment("dashboard").slash(PathMatchers.segment()),
            name -> Directives.get(() -> files.file(name))),
        events(system, setup, label));
  }

  /** Starts the observer of the group, and returns the route of its events. */
  private static Route events(
      ActorSystem<?> system, Setup setup, Function<Object, Optional<String>> label) {
    var labels = new EntryLabels(SerializationExtension.get(system), label);
    var observer =
        system.systemActorOf(
            GroupObserver.create(setup, labels),
            "raft-dashboard-" + OBSERVER_COUNT.incrementAndGet(),
            RaftDispatchers.PEERS);
    var settings = setup.settings();
    return new EventsRoute(observer, settings.pageBuffer(), settings.pageTimeout()).route();
  }

  /**
   * {@code GET /raft/events} streams events, states and messages as server-sent events. A client
   * that reconnects with {@code Last-Event-ID} first gets the events that it has missed, from the
   * {@link EventHistory}.
   */
  static final class EventsRoute extends AllDirectives {
    /** The maximum length of an event id. Longer ids are ignored. */
    private static final int MAX_ID_CHARACTERS = 64;

    private final ActorRef<GroupObserver.Message> observer;
    private final int bufferSize;
    private final Duration timeout;

    /**
     * @param bufferSize the number of updates that are buffered for each client
     * @param timeout the time after which a client that reads nothing is disconnected
     */
    EventsRoute(ActorRef<GroupObserver.Message> observer, int bufferSize, Duration timeout) {
      this.observer = observer;
      this.bufferSize = bufferSize;
      this.timeout = timeout;
    }

    Route route() {
      return path(
          PathMatchers.segment("raft").slash("events"),
          () -> get(() -> optionalHeaderValueByName("Last-Event-ID", this::events)));
    }

    private Route events(Optional<String> header) {
      var lastEventId = header.filter(id -> id.length() <= MAX_ID_CHARACTERS);
      return respondWithHeaders(
          List.of(
              RawHeader.create("Cache-Control", "no-store"),
              RawHeader.create("X-Accel-Buffering", "no")),
          () -> completeOK(source(lastEventId), EventStreamMarshalling.toEventStream()));
    }

    private Source<ServerSentEvent, NotUsed> source(Optional<String> lastEventId) {
      var events =
          Source.<List<ServerSentEvent>>queue(bufferSize)
              .mapMaterializedValue(
                  queue -> {
                    observer.tell(new GroupObserver.ConnectPage(queue, lastEventId));
                    return NotUsed.getInstance();
                  })
              .mapConcat(update -> update);
      return ServerSentEvents.live(events, timeout);
    }
  }
}
