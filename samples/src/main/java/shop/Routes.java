package shop;

import static org.apache.pekko.http.javadsl.server.PathMatchers.integerSegment;
import static org.apache.pekko.http.javadsl.server.PathMatchers.segment;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.time.Duration;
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
import org.apache.pekko.pattern.StatusReply;

/** The shop's HTTP API. Each node serves all products. */
final class Routes extends AllDirectives {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final RaftSharding sharding;
  private final Sales sales;

  Routes(RaftSharding sharding, Sales sales) {
    this.sharding = sharding;
    this.sales = sales;
  }

  Route all() {
    return handleExceptions(
        errors(),
        () ->
            concat(
                pathPrefix(segment("products").slash(segment()), this::product),
                path("sales", () -> get(() -> respond(sales.sold())))));
  }

  private Route product(String id) {
    return concat(
        pathEnd(() -> get(() -> ask(id, Product.Get::new))),
        change("receive", units -> ask(id, replyTo -> new Product.Receive(units, replyTo))),
        change("sell", units -> ask(id, replyTo -> new Product.Sell(units, replyTo))));
  }

  private Route change(String action, Function<Integer, Route> route) {
    return path(segment(action).slash(integerSegment()), units -> post(() -> route.apply(units)));
  }

  private Route ask(
      String id, Function<ActorRef<StatusReply<Product.Stock>>, Product.Command> command) {
    return respond(sharding.entityRefFor(Product.KEY, id).askWithStatus(command, TIMEOUT));
  }

  private Route respond(CompletionStage<?> result) {
    return onSuccess(result, value -> json(StatusCodes.OK, value));
  }

  /** After status 503, a request had no effect. After 504, it may have had one. */
  private ExceptionHandler errors() {
    return ExceptionHandler.newBuilder()
        .match(IllegalArgumentException.class, e -> error(StatusCodes.BAD_REQUEST, e))
        .match(StatusReply.ErrorMessage.class, e -> error(StatusCodes.CONFLICT, e))
        .match(RaftException.NotLeader.class, e -> error(StatusCodes.SERVICE_UNAVAILABLE, e))
        .match(RaftException.Overloaded.class, e -> error(StatusCodes.SERVICE_UNAVAILABLE, e))
        .match(RaftException.OutcomeUnknown.class, e -> error(StatusCodes.GATEWAY_TIMEOUT, e))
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
