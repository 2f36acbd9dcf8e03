package io.pekkoraft.tool.demo;

import static io.pekkoraft.internal.node.http.AdminDirectives.withToken;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.node.http.ProblemException;
import io.pekkoraft.internal.node.http.RaftJson;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.tool.dashboard.ServerSentEvents;
import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Cancel;
import io.pekkoraft.tool.demo.TicketOffice.Command;
import io.pekkoraft.tool.demo.TicketOffice.GetShow;
import io.pekkoraft.tool.demo.TicketOffice.Reply;
import io.pekkoraft.tool.demo.TicketOffice.Show;
import io.pekkoraft.tool.demo.TicketOffice.Taken;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.http.javadsl.marshalling.sse.EventStreamMarshalling;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The HTTP routes of the ticket office demo for the seats of a show.
 *
 * <ul>
 *   <li>{@code GET /shows/{show}} returns the sold seats.
 *   <li>{@code GET /shows/{show}/events} polls the show, and sends the sold seats as a server-sent
 *       event whenever they have changed.
 *   <li>{@code POST /shows/{show}/seats/{seat}?customer=NAME} sells a seat, and {@code DELETE} on
 *       the same URL cancels the sale.
 * </ul>
 */
final class ShowsRoute extends AllDirectives {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(20);
  private static final int MAX_NAME_LENGTH = 64;

  /**
   * A placeholder for a poll result that equals the previous result. The placeholder is filtered
   * out, and is never sent to the client.
   */
  private static final ServerSentEvent UNCHANGED = ServerSentEvent.heartbeat();

  private static final ServerSentEvent NO_REPLY = ServerSentEvent.create("{}", "no-reply");

  private record Seats(String show, SortedMap<String, String> taken) {}

  private final Shows shows;
  private final Duration askTimeout;

  ShowsRoute(Shows shows, Duration askTimeout) {
    this.shows = shows;
    this.askTimeout = askTimeout;
  }

  Route route() {
    return pathPrefixTest("shows", () -> withToken(this::showsRoute));
  }

  private Route showsRoute() {
    var show = PathMatchers.segment("shows").slash().concat(PathMatchers.segment());
    var seat = show.slash("seats").slash().concat(PathMatchers.segment());
    return concat(
        path(show, name -> get(() -> completeWithFuture(readShow(name)))),
        path(show.slash("events"), name -> get(() -> events(name))),
        path(
            seat,
            (name, seatName) ->
                parameterOptional(
                    "customer",
                    customer ->
                        seatRoute(
                            name, seatName, requireValidName("customer", customer.orElse(""))))));
  }

  private Route seatRoute(String show, String seat, String customer) {
    if (!TicketOffice.isSeat(seat)) {
      throw new ProblemException(
          StatusCodes.NOT_FOUND, "There is no seat " + seat + ". The seats are A1 to J10.");
    }
    return concat(
        post(() -> completeWithFuture(ask(show, replyTo -> new Buy(seat, customer, replyTo)))),
        delete(
            () -> completeWithFuture(ask(show, replyTo -> new Cancel(seat, customer, replyTo)))));
  }

  private CompletionStage<HttpResponse> ask(
      String show, Function<ActorRef<Reply>, Command> command) {
    return shows
        .ask(requireValidName("show", show), command, askTimeout)
        .handle(ShowsRoute::replyOrThrow)
        .thenApply(ShowsRoute::response);
  }

  private CompletionStage<HttpResponse> readShow(String name) {
    return shows
        .ask(requireValidName("show", name), GetShow::new, askTimeout)
        .handle(ShowsRoute::replyOrThrow)
        .thenApply(show -> RaftJson.ok(seatsOf(name, show)));
  }

  private Route events(String name) {
    var show = requireValidName("show", name);
    var changes =
        Source.tick(Duration.ZERO, POLL_INTERVAL, show)
            .mapMaterializedValue(ticking -> NotUsed.getInstance())
            .mapAsync(1, this::poll)
            .statefulMap(
                () -> UNCHANGED,
                (previous, current) ->
                    Pair.create(current, current.equals(previous) ? UNCHANGED : current),
                last -> Optional.empty())
            .filter(event -> !event.equals(UNCHANGED));
    return complete(
        StatusCodes.OK,
        ServerSentEvents.live(changes, STALL_TIMEOUT),
        EventStreamMarshalling.toEventStream());
  }

  private CompletionStage<ServerSentEvent> poll(String show) {
    return shows
        .ask(show, GetShow::new, POLL_TIMEOUT)
        .thenApply(state -> ServerSentEvent.create(AdminJson.tree(seatsOf(show, state)).toString()))
        .exceptionally(noReply -> NO_REPLY);
  }

  private static String requireValidName(String kind, String name) {
    if (name.isBlank() || name.length() > MAX_NAME_LENGTH || !PrintableText.isPrintable(name)) {
      throw new ProblemException(
          StatusCodes.BAD_REQUEST,
          "The name of the "
              + kind
              + " must have 1 to "
              + MAX_NAME_LENGTH
              + " printable characters, and not only spaces, but was \""
              + PrintableText.line(name)
              + "\".");
    }
    return name;
  }

  private static <T> T replyOrThrow(T reply, Throwable failure) {
    if (failure == null) {
      return reply;
    }
    var cause = ExceptionCauses.unwrapped(failure);
    if (cause instanceof TimeoutException) {
      throw new ProblemException(
          StatusCodes.GATEWAY_TIMEOUT,
          "The show did not reply. If the request was to sell or cancel a seat, it may have taken"
              + " effect. You can safely repeat the request.");
    }
    throw failure instanceof RuntimeException unchecked
        ? unchecked
        : new CompletionException(failure);
  }

  private static HttpResponse response(Reply reply) {
    return RaftJson.ok(reply)
        .withStatus(reply instanceof Taken ? StatusCodes.CONFLICT : StatusCodes.OK);
  }

  private static Seats seatsOf(String name, Show show) {
    return new Seats(name, new TreeMap<>(show.taken()));
  }
}
