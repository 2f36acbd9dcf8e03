package io.pekkoraft.network;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.tool.demo.TicketOffice;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Sells a new seat in each entity group of the ticket office, and remembers the confirmed sales.
 */
final class Sales {
  static final int GROUPS =
      ConfigFactory.defaultReference().getInt("pekko-raft.event-store.groups");

  private static final int SEATS = 100;
  private static final int MAX_WAIT_SECONDS = 120;

  private final AtomicInteger attempts = new AtomicInteger();
  private final Map<String, Set<String>> confirmed = new ConcurrentHashMap<>();

  /** The show that has the seat with this number in a group. */
  static String show(String series, int group, int number) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> i + "-" + series + "-" + number / SEATS)
        .filter(show -> Slices.groupOf(TicketOffice.KEY.name() + "|" + show, GROUPS) == group)
        .findFirst()
        .orElseThrow();
  }

  static String seat(int number) {
    return "" + (char) ('A' + number % SEATS / 10) + (1 + number % 10);
  }

  /** Completes with the HTTP status. */
  CompletableFuture<Integer> sell(Host host, int group) {
    var number = attempts.getAndIncrement();
    var show = show("probe", group, number);
    return host.send("POST", "/shows/" + show + "/seats/" + seat(number) + "?customer=c", "")
        .thenApply(
            response -> {
              if (response.status() == 200) {
                confirmed
                    .computeIfAbsent(show, key -> ConcurrentHashMap.newKeySet())
                    .add(seat(number));
              }
              return response.status();
            });
  }

  /** Tries once in each group, and returns the statuses. */
  List<Integer> sellInEachGroup(Host host) {
    return IntStream.range(0, GROUPS).mapToObj(group -> sell(host, group)).toList().stream()
        .map(CompletableFuture::join)
        .toList();
  }

  /** Returns the seconds until each group has sold a seat through each of the hosts. */
  double awaitServing(List<Host> hosts) {
    var began = System.nanoTime();
    hosts.stream()
        .flatMap(host -> IntStream.range(0, GROUPS).mapToObj(group -> retry(host, group, began)))
        .toList()
        .forEach(CompletableFuture::join);
    return Network.secondsSince(began);
  }

  private CompletableFuture<Integer> retry(Host host, int group, long began) {
    assertThat(Network.secondsSince(began))
        .as("seconds without a sale in group %d through %s", group, host)
        .isLessThan(MAX_WAIT_SECONDS);
    return sell(host, group)
        .thenCompose(
            status ->
                status == 200
                    ? CompletableFuture.completedFuture(status)
                    : CompletableFuture.runAsync(
                            () -> {},
                            CompletableFuture.delayedExecutor(
                                status == 0 ? 1000 : 20, TimeUnit.MILLISECONDS))
                        .thenCompose(due -> retry(host, group, began)));
  }

  /** Requires that the hosts become ready, and then serve all groups promptly. */
  void requireServing(String situation, List<Host> hosts) throws Exception {
    for (var host : hosts) {
      host.awaitReady();
    }
    var seconds = awaitServing(hosts);
    Network.report(
        "%s: %s are ready, and serve all groups within %.1f s", situation, hosts, seconds);
    assertThat(seconds).as(situation).isLessThan(15);
  }

  void requireNoneLost(Host host) throws Exception {
    for (var show : confirmed.entrySet()) {
      var response =
          awaitValue(() -> host.get("/shows/" + show.getKey()), each -> each.status() == 200);
      assertThat(response.json().path("taken").fieldNames())
          .toIterable()
          .as(show.getKey())
          .containsAll(show.getValue());
    }
    Network.report(
        "none of %d confirmed sales is lost",
        confirmed.values().stream().mapToInt(Set::size).sum());
  }
}
