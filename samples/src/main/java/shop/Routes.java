package shop;

import static org.apache.pekko.http.javadsl.server.PathMatchers.integerSegment;
import static org.apache.pekko.http.javadsl.server.PathMatchers.segment;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.ExceptionHandler;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.http.javadsl.unmarshalling.StringUnmarshallers;
import org.apache.pekko.http.javadsl.unmarshalling.Unmarshaller;
import org.apache.pekko.pattern.StatusReply;

/** The shop's HTTP API. Each node serves all products. */
final class Routes extends AllDirectives {
  private static final int MAX_NOTE_BYTES = 50_000;
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Sends a command to a product, wherever it runs. */
  interface Products {
    CompletionStage<Product.Stock> ask(
        String id, Function<ActorRef<StatusReply<Product.Stock>>, Product.Command> command);
  }

  private final Products products;
  private final Sales sales;

  Routes(Products products, Sales sales) {
    this.products = products;
    this.sales = sales;
  }

  Route all() {
    return handleExceptions(
        errors(),
        () ->
            concat(
                pathPrefix(segment("products").slash(segment()), this::product),
                path("sales", () -> get(() -> respond(sales.sold()))),
                path("bestsellers", () -> get(this::bestsellers))));
  }

  private Route bestsellers() {
    return parameterOptional(
        StringUnmarshallers.LONG,
        "at-least",
        units -> respond(sales.bestsellers(units.orElse(1L))));
  }

  private Route product(String id) {
    if (!id.matches("[\\w-]{1,100}")) {
      throw new IllegalArgumentException("A product's id has 1 to 100 letters, digits, _ or -");
    }
    return concat(
        pathEnd(() -> get(() -> ask(id, Product.Get::new))),
        path("days", () -> get(() -> respond(sales.days(id)))),
        change("receive", units -> receive(id, units)),
        change("sell", units -> ask(id, replyTo -> new Product.Sell(units, replyTo))));
  }

  /** The request's body is the delivery note. */
  private Route receive(String id, int units) {
    return withSizeLimit(
        MAX_NOTE_BYTES,
        () ->
            entity(
                Unmarshaller.entityToString(),
                note -> ask(id, replyTo -> new Product.Receive(units, note, replyTo))));
  }

  private Route change(String action, Function<Integer, Route> route) {
    return path(segment(action).slash(integerSegment()), units -> post(() -> route.apply(units)));
  }

  private Route ask(
      String id, Function<ActorRef<StatusReply<Product.Stock>>, Product.Command> command) {
    return respond(products.ask(id, command));
  }

  private Route respond(CompletionStage<?> result) {
    return onSuccess(result, value -> json(StatusCodes.OK, value));
  }

  /** After status 503, a request has had no effect. After 504, it may still take effect. */
  private ExceptionHandler errors() {
    return ExceptionHandler.newBuilder()
        .match(IllegalArgumentException.class, e -> error(StatusCodes.BAD_REQUEST, e))
        .match(StatusReply.ErrorMessage.class, e -> error(StatusCodes.CONFLICT, e))
        .match(AskLimit.Exceeded.class, e -> error(StatusCodes.SERVICE_UNAVAILABLE, e))
        // Only a read of the view fails in this way.
        .match(RaftException.class, e -> error(StatusCodes.SERVICE_UNAVAILABLE, e))
        .match(TimeoutException.class, e -> error(StatusCodes.GATEWAY_TIMEOUT, e))
        .build();
  }

  private Route error(StatusCode status, Throwable error) {
    return json(status, Map.of("error", error.getMessage()));
  }

  private Route json(StatusCode status, Object value) {
    var text = JSON.valueToTree(value) + "\n";
    return complete(status, HttpEntities.create(ContentTypes.APPLICATION_JSON, text));
  }
}
