package io.pekkoraft.tool.demo;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.net.http.HttpResponse;
import java.util.Optional;
import java.util.Random;

/**
 * Clients that send random puts and gets to the key-value demo, and record the results for a
 * linearizability check.
 */
final class KeyValueLoad extends Load<KeyValueLoad.KeyRequest> {
  private static final String PUT_OK = "ok";

  sealed interface KeyRequest {
    String key();
  }

  record Put(String key, String value) implements KeyRequest, Command<String> {}

  record Get(String key) implements KeyRequest, Query<String> {}

  /** The model of one key, against which the recorded results are checked. */
  private static final class Register extends StateMachine<String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(Put.class, (state, put) -> Effect().persist(put.value()).thenReply(PUT_OK))
          .build();
    }

    @Override
    public QueryHandler<String> queryHandler() {
      return (state, get) -> state;
    }
  }

  KeyValueLoad(NodeCluster cluster, long seed) {
    super(cluster, new Register(), TIMEOUT);
    startClients(seed);
  }

  @Override
  KeyRequest nextRequest(String client, int number, Random random) {
    var key = "key-" + number / OPERATIONS_PER_KEY;
    return random.nextBoolean() ? new Put(key, client + "-" + number) : new Get(key);
  }

  @Override
  KeyRequest queryFor(KeyRequest request) {
    return new Get(request.key());
  }

  @Override
  String key(Object request) {
    return ((KeyRequest) request).key();
  }

  @Override
  HttpCall toHttp(KeyRequest request) {
    var path = "/kv/" + request.key();
    return request instanceof Put put
        ? new HttpCall("PUT", path, put.value(), KeyValueLoad::resultOfPut)
        : new HttpCall("GET", path, "", KeyValueLoad::resultOfGet);
  }

  private static Optional<String> resultOfGet(HttpResponse<String> response) {
    if (response.statusCode() == 404) {
      return Optional.of("");
    }
    return Optional.of(response.body()).filter(body -> response.statusCode() == 200);
  }

  private static Optional<String> resultOfPut(HttpResponse<String> response) {
    return response.statusCode() / 100 == 2 ? Optional.of(PUT_OK) : Optional.empty();
  }
}
