package io.pekkoraft.internal.admin.console;

import io.pekkoraft.RaftSettings;
import io.pekkoraft.internal.admin.http.ServerSentEvents;
import io.pekkoraft.internal.common.util.RaftDispatchers;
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
 * A web page that shows the peers of a group, their logs and their messages. The console has such a
 * page for each group. An application uses this class to add labels or {@linkplain Feature
 * features} for one group, and puts its route before that of {@code RaftManagement}. The route
 * serves the page at {@code /} and {@code /dashboard}, and its data at {@code GET /raft/events}.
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
    var events = events(system, setup, label);
    var pages = new Pages();
    return Directives.concat(
        Directives.pathSingleSlash(() -> Directives.get(pages::dashboard)),
        pages.route(),
        Directives.parameterOptional(
            "group", asked -> asked.orElse(name).equals(name) ? events : Directives.reject()));
  }

  /** Starts the observer of a group, and returns the route of its events. */
  static Route events(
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
