package io.pekkoraft.dashboard;

import io.pekkoraft.RaftSettings;
import io.pekkoraft.http.ServerSentEvents;
import io.pekkoraft.http.StaticFiles;
import io.pekkoraft.internal.util.RaftDispatchers;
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
 * The web page at {@code /}, with the routes {@code GET /raft/events} (server-sent events) and
 * {@code GET /raft/groups}.
 */
public final class Dashboard {
  private static final AtomicLong SPAWNED = new AtomicLong();

  private Dashboard() {}

  /**
   * Other routes of the server that the page can use.
   *
   * @param keyValue whether the server has {@code /kv/{key}}
   * @param peerControls whether the server has {@code /demo/peers/{id}/stop}, {@code start}, {@code
   *     restart}, {@code isolate} and {@code heal}
   */
  public record Features(boolean keyValue, boolean peerControls) {}

  /** The dependencies of a {@link GroupObserver}. */
  record Setup(
      RaftGroup group,
      String name,
      Features features,
      RaftSettings raft,
      DashboardSettings settings) {}

  /**
   * Creates the route, which must be bound by {@code RaftHttp}.
   *
   * @param name the name of {@code group}
   * @param label describes a command of the group in at most 48 characters, which are visible to
   *     every user of the page; returns empty for commands that should not be shown
   * @throws IllegalArgumentException when a setting of {@code pekko-raft.dashboard} is out of range
   */
  public static Route of(
      ActorSystem<?> system,
      String name,
      RaftGroup group,
      Features features,
      Function<Object, Optional<String>> label) {
    var settings = DashboardSettings.create(system.settings().config());
    var setup = new Setup(group, name, features, RaftSettings.create(system), settings);
    var labels = new EntryLabels(SerializationExtension.get(system), label);
    var observer =
        system.systemActorOf(
            GroupObserver.create(setup, labels),
            "raft-dashboard-" + SPAWNED.incrementAndGet(),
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
    /** The maximum length of an event id. Longer ones are ignored. */
    private static final int MAX_ID_CHARACTERS = 64;

    private final ActorRef<GroupObserver.Message> observer;
    private final int buffer;
    private final Duration timeout;

    /**
     * @param buffer the number of updates that are buffered for each client
     * @param timeout the time after which a client that reads nothing is disconnected
     */
    EventsRoute(ActorRef<GroupObserver.Message> observer, int buffer, Duration timeout) {
      this.observer = observer;
      this.buffer = buffer;
      this.timeout = timeout;
    }

    Route route() {
      return path(
          PathMatchers.segment("raft").slash("events"),
          () -> get(() -> optionalHeaderValueByName("Last-Event-ID", this::events)));
    }

    private Route events(Optional<String> last) {
      var after = last.filter(id -> id.length() <= MAX_ID_CHARACTERS);
      return respondWithHeaders(
          List.of(
              RawHeader.create("Cache-Control", "no-store"),
              RawHeader.create("X-Accel-Buffering", "no")),
          () -> completeOK(source(after), EventStreamMarshalling.toEventStream()));
    }

    private Source<ServerSentEvent, NotUsed> source(Optional<String> after) {
      var events =
          Source.<List<ServerSentEvent>>queue(buffer)
              .mapMaterializedValue(
                  queue -> {
                    observer.tell(new GroupObserver.Watch(queue, after));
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
