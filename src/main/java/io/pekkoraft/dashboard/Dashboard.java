package io.pekkoraft.dashboard;

import io.pekkoraft.RaftSettings;
import io.pekkoraft.http.ServerSentEvents;
import io.pekkoraft.http.StaticFiles;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
 * A web page that shows the peers of a group, their logs and their messages. The dashboard serves
 * the page at {@code /}, and the page's data at {@code GET /raft/events} (server-sent events) and
 * {@code GET /raft/groups}.
 */
public final class Dashboard {
  private static final AtomicLong OBSERVER_COUNT = new AtomicLong();

  private Dashboard() {}

  /** Other routes of the server that the page can use. */
  public enum Feature {
    /** The server has {@code /kv/{key}}. */
    KEY_VALUE,
    /**
     * The server has {@code /demo/peers/{id}/stop}, {@code start}, {@code restart}, {@code isolate}
     * and {@code heal}.
     */
    PEER_CONTROLS
  }

  /** The dependencies of a {@link GroupObserver}. */
  record Setup(
      RaftGroup group,
      String name,
      Set<Feature> features,
      RaftSettings raft,
      DashboardSettings settings) {}

  /**
   * Creates the route that serves the page and its data. The route must be bound by {@code
   * RaftHttp}.
   *
   * @param name the name of {@code group}
   * @param features the other routes of the server that the page can use
   * @param label returns the label of a command, or empty for no label. Every user of the page can
   *     see the labels. A label is cut after 48 characters
   */
  public static Route of(
      ActorSystem<?> system,
      String name,
      RaftGroup group,
      Set<Feature> features,
      Function<Object, Optional<String>> label) {
    return of(system, name, group, features, label, DashboardSettings.DEFAULT);
  }

  static Route of(
      ActorSystem<?> system,
      String name,
      RaftGroup group,
      Set<Feature> features,
      Function<Object, Optional<String>> label,
      DashboardSettings settings) {
    var setup = new Setup(group, name, Set.copyOf(features), RaftSettings.create(system), settings);
    var labels = new EntryLabels(SerializationExtension.get(system), label);
    var observer =
        system.systemActorOf(
            GroupObserver.create(setup, labels),
            "raft-dashboard-" + OBSERVER_COUNT.incrementAndGet(),
            RaftDispatchers.PEERS);
    return Directives.concat(
        new PageRoute().route(),
        new EventsRoute(observer, settings.pageBuffer(), settings.pageTimeout()).route(),
        new GroupsRoute(system).route());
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

  static final class PageRoute extends AllDirectives {
    private static final String INDEX = "index.html";

    private static final List<String> FILES =
        List.of(
            INDEX,
            "dashboard.css",
            "icon.svg",
            "main.js",
            "api.js",
            "stream.js",
            "dom.js",
            "names.js",
            "state.js",
            "ring.js",
            "peers.js",
            "log.js",
            "timeline.js",
            "plots.js",
            "groups.js",
            "actions.js",
            "events.js",
            "vendor-uplot.js",
            "vendor-uplot.css",
            "vendor-uplot-LICENSE.txt");

    private final StaticFiles files = new StaticFiles(PageRoute.class, FILES);

    Route route() {
      return get(
          () ->
              concat(
                  pathSingleSlash(() -> files.file(INDEX)),
                  path("dashboard", () -> files.file(INDEX)),
                  path(
                      PathMatchers.segment("dashboard").slash(PathMatchers.segment()),
                      files::file)));
    }
  }
}
