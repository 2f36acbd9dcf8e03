package io.pekkoraft.tool.demo;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;

/**
 * Clients that buy, cancel and read random seats in the ticket office demo, and record the results
 * for a linearizability check.
 */
final class SeatLoad extends Load<SeatLoad.SeatRequest> {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int SEATS = 3;

  sealed interface SeatRequest {
    String show();

    String seat();
  }

  record Buy(String show, String seat, String customer) implements SeatRequest, Command<String> {}

  record Cancel(String show, String seat, String customer)
      implements SeatRequest, Command<String> {}

  record GetHolder(String show, String seat) implements SeatRequest, Query<String> {}

  /**
   * The model of one seat. Its state is the name of the customer who holds the seat, or the empty
   * string if the seat is free. Each request returns the resulting state.
   */
  private static final class Seat extends StateMachine<String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Buy.class,
              (holder, buy) -> changeHolder(holder, holder.isEmpty() ? buy.customer() : holder))
          .onCommand(
              Cancel.class,
              (holder, cancel) ->
                  changeHolder(holder, holder.equals(cancel.customer()) ? "" : holder))
          .build();
    }

    private Effect<String, String> changeHolder(String holder, String next) {
      return next.equals(holder) ? Effect().reply(holder) : Effect().persist(next).thenReply(next);
    }

    @Override
    public QueryHandler<String> queryHandler() {
      return (holder, get) -> holder;
    }
  }

  SeatLoad(NodeCluster cluster, long seed) {
    this(cluster, seed, TIMEOUT);
  }

  SeatLoad(NodeCluster cluster, long seed, Duration timeout) {
    super(cluster, new Seat(), timeout);
    startClients(seed);
  }

  @Override
  SeatRequest nextRequest(String client, int number, Random random) {
    var kind = random.nextInt(3);
    var show = "show-" + number / (SEATS * OPERATIONS_PER_KEY);
    var seat = "A" + (1 + random.nextInt(SEATS));
    return switch (kind) {
      case 0 -> new Buy(show, seat, client);
      case 1 -> new Cancel(show, seat, client);
      default -> new GetHolder(show, seat);
    };
  }

  @Override
  SeatRequest queryFor(SeatRequest request) {
    return new GetHolder(request.show(), request.seat());
  }

  @Override
  String key(Object request) {
    var seatRequest = (SeatRequest) request;
    return seatRequest.show() + "/" + seatRequest.seat();
  }

  @Override
  HttpCall toHttp(SeatRequest request) {
    if (request instanceof GetHolder get) {
      return new HttpCall(
          "GET",
          "/shows/" + get.show(),
          "",
          holderInResponse(json -> json.at("/taken/" + get.seat())));
    }
    var isPurchase = request instanceof Buy;
    var customer = isPurchase ? ((Buy) request).customer() : ((Cancel) request).customer();
    return new HttpCall(
        isPurchase ? "POST" : "DELETE",
        "/shows/" + request.show() + "/seats/" + request.seat() + "?customer=" + customer,
        "",
        holderInResponse(json -> json.path("customer")));
  }

  private static Function<HttpResponse<String>, Optional<String>> holderInResponse(
      Function<JsonNode, JsonNode> holder) {
    return response ->
        response.statusCode() == 200 || response.statusCode() == 409
            ? Optional.of(holder.apply(json(response)).asText(""))
            : Optional.empty();
  }

  private static JsonNode json(HttpResponse<String> response) {
    try {
      return JSON.readTree(response.body());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("The response is not JSON: " + response.body(), e);
    }
  }
}
