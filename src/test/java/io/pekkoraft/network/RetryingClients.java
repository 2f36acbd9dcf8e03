package io.pekkoraft.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.testkit.linearizability.History;
import io.pekkoraft.testkit.linearizability.Linearizability;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Buys and reads contested seats at a fixed rate, so that an outage delays as many requests as it
 * would for real users. A request without a result is repeated on the next node. A repeated
 * purchase is one operation, because it is idempotent and no seat is cancelled.
 */
final class RetryingClients {
  private static final Duration INTERVAL = Duration.ofMillis(50);
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMillis(1500);

  /** Longer retries would multiply the load. A request that is given up counts as unanswered. */
  private static final int GIVE_UP_SECONDS = 5;

  private static final Executor AFTER_BACKOFF =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);
  private static final int REQUESTS_PER_SEAT = 6;

  private final List<Host> hosts;
  private final Random random;
  private final History history = new History();

  /** The seconds that each request has taken. */
  private final List<CompletableFuture<Double>> durations = new ArrayList<>();

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  private record Seat(String show, String name) {}

  private sealed interface SeatRequest {
    Seat seat();
  }

  private record Buy(Seat seat, String customer) implements SeatRequest, Command<String> {}

  private record GetHolder(Seat seat) implements SeatRequest, Query<String> {}

  /** The state and each result is the holder of the seat; empty while it is free. */
  private static final class SeatModel extends StateMachine<String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Buy.class,
              (holder, buy) ->
                  holder.isEmpty()
                      ? Effect().persist(buy.customer()).thenReply(buy.customer())
                      : Effect().reply(holder))
          .build();
    }

    @Override
    public QueryHandler<String> queryHandler() {
      return (holder, query) -> holder;
    }
  }

  RetryingClients(List<Host> hosts, long seed) {
    this.hosts = hosts;
    this.random = new Random(seed);
    timer.scheduleAtFixedRate(this::sendNext, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void sendNext() {
    var number = durations.size() / (Sales.GROUPS * REQUESTS_PER_SEAT);
    var seat =
        new Seat(Sales.show("contested", random.nextInt(Sales.GROUPS), number), Sales.seat(number));
    var client = "c" + durations.size();
    durations.add(send(client, random.nextBoolean() ? new Buy(seat, client) : new GetHolder(seat)));
  }

  private CompletableFuture<Double> send(String client, SeatRequest request) {
    return attempt(
        request, history.called(client, request), random.nextInt(hosts.size()), System.nanoTime());
  }

  private CompletableFuture<Double> attempt(
      SeatRequest request, History.Call call, int hostNumber, long began) {
    if (Network.secondsSince(began) > GIVE_UP_SECONDS) {
      call.unknown();
      return CompletableFuture.completedFuture(Double.POSITIVE_INFINITY);
    }
    var host = hosts.get(hostNumber % hosts.size());
    var show = "/shows/" + request.seat().show();
    var seat = request.seat().name();
    var sent =
        request instanceof Buy buy
            ? host.send(
                "POST",
                show + "/seats/" + seat + "?customer=" + buy.customer(),
                "",
                ATTEMPT_TIMEOUT)
            : host.send("GET", show, "", ATTEMPT_TIMEOUT);
    return sent.thenCompose(
        response -> {
          if (response.status() != 200 && response.status() != 409) {
            return CompletableFuture.completedFuture(hostNumber + 1)
                .thenComposeAsync(next -> attempt(request, call, next, began), AFTER_BACKOFF);
          }
          call.returned(
              response
                  .json()
                  .at(request instanceof Buy ? "/customer" : "/taken/" + seat)
                  .asText(""));
          return CompletableFuture.completedFuture(Network.secondsSince(began));
        });
  }

  void stop() throws InterruptedException {
    timer.shutdown();
    assertThat(timer.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
  }

  /** Reports the latencies, reads each seat once more, and checks the history. */
  void requireLinearizable() {
    var seconds = durations.stream().map(CompletableFuture::join).sorted().toList();
    var count = seconds.size();
    Network.report(
        "%d requests: %.3f %% answered within 5 s; median %.3f s, p99 %.2f s, slowest %.2f s",
        count,
        100.0 * seconds.stream().filter(each -> each <= 5).count() / count,
        seconds.get(count / 2),
        seconds.get(count * 99 / 100),
        seconds.get(count - 1));
    history.operations().stream()
        .map(operation -> ((SeatRequest) operation.request()).seat())
        .distinct()
        .forEach(
            seat ->
                assertThat(send("audit", new GetHolder(seat)).join())
                    .as("the last read of %s", seat)
                    .isFinite());
    Linearizability.of(new SeatModel())
        .perKey(SeatRequest.class, SeatRequest::seat)
        .requireLinearizable(history);
  }
}
