package io.pekkoraft.tool.dashboard;

import static io.pekkoraft.internal.node.http.AdminDirectives.withToken;

import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.http.StaticFiles;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The HTTP route of the demo's dashboard, a web page that shows the peers of a Raft group, their
 * logs and their messages. The route serves the page at {@code /}, and streams the page's data as
 * server-sent events at {@code GET /raft/events}. A {@link GroupObserver} actor produces that data.
 */
public final class Dashboard extends AllDirectives {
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

  /**
   * The maximum length of the event id in a {@code Last-Event-ID} header. A longer id is ignored.
   */
  private static final int MAX_ID_CHARACTERS = 64;

  private static final StaticFiles CONTENT = new StaticFiles(Dashboard.class, FILES);

  private final ActorRef<GroupObserver.Message> observer;
  private final DashboardSettings settings;

  private Dashboard(ActorRef<GroupObserver.Message> observer, DashboardSettings settings) {
    this.observer = observer;
    this.settings = settings;
  }

  /** The dependencies of a {@link GroupObserver}. */
  record Setup(
      RaftGroup group, boolean peerControls, PeerSettings raft, DashboardSettings settings) {}

  /**
   * Creates the route, and starts the actor that observes the group. The page also requires the
   * server to serve the demo's key-value API ({@code /kv}) and the routes of {@code
   * RaftManagement}.
   *
   * @param peerControls true if the server serves {@code /demo/peers}, through which the page can
   *     stop and isolate peers
   * @param label returns the text that the page shows for a command in the log, or empty if the
   *     command has no label. The text is truncated after 48 characters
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
    var labels = new EntryLabels(SerializationExtension.get(system), label);
    var observer =
        system.systemActorOf(
            GroupObserver.create(setup, labels),
            "raft-dashboard-" + OBSERVER_COUNT.incrementAndGet(),
            RaftDispatchers.PEERS);
    return new Dashboard(observer, setup.settings()).route();
  }

  /**
   * Returns a route that serves the dashboard's scripts and styles under {@code /dashboard}, so
   * that other pages can use them too.
   */
  public static Route files() {
    return Directives.path(
        PathMatchers.segment("dashboard").slash(PathMatchers.segment()),
        name -> Directives.get(() -> CONTENT.file(name)));
  }

  private Route route() {
    return concat(
        pathSingleSlash(() -> get(() -> CONTENT.file("index.html"))),
        files(),
        path(
            PathMatchers.segment("raft").slash("events"),
            () ->
                get(() ->
                    withToken(() -> optionalHeaderValueByName("Last-Event-ID", this::events)))));
  }

  /**
   * Streams the group's Raft events, peer states and message samples as server-sent events. A
   * client that reconnects with a {@code Last-Event-ID} header first receives the Raft events that
   * it has missed, as far as the {@link EventHistory} still has them.
   */
  private Route events(Optional<String> header) {
    var lastEventId = header.filter(id -> id.length() <= MAX_ID_CHARACTERS);
    return ServerSentEvents.route(source(lastEventId));
  }

  private Source<ServerSentEvent, NotUsed> source(Optional<String> lastEventId) {
    var events =
        Source.<List<ServerSentEvent>>queue(settings.pageBuffer())
            .mapMaterializedValue(queue -> {
              observer.tell(new GroupObserver.ConnectPage(queue, lastEventId));
              return NotUsed.getInstance();
            })
            .mapConcat(update -> update);
    return ServerSentEvents.live(events, settings.pageTimeout());
  }
}
