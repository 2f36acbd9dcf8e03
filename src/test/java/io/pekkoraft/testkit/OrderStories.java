package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Feed.Kind;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.reader.FeedQuery;
import io.pekkoraft.internal.eventstore.reader.FeedReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Customers and their orders are written under random faults, through the production transport,
 * client and writers. Live readers move between the hosts, and resume from their offsets. A leader
 * that is cut off or paused keeps answering the readers of its own host.
 */
public final class OrderStories {
  private static final Duration LENGTH = Duration.ofSeconds(30);
  private static final List<Feed> FEEDS =
      List.of(new Feed(Kind.EVENTS_BY_TAG, "a"), new Feed(Kind.ALL_EVENTS, ""));

  private final Hosts hosts;
  private final SplittableRandom random;
  private final boolean hasOneClock;
  private final List<String> acknowledged = new ArrayList<>();
  private final Map<String, String> customerOfOrder = new LinkedHashMap<>();
  private final List<Projection> projections = new ArrayList<>();
  private int ids;
  private boolean isOver;

  /** Keeps its view and its offset across crashes. */
  private final class Projection {
    final List<Entry> view = new ArrayList<>();
    Node process;
    int runs;

    /** Continues with one current query after the other, instead of a live one. */
    boolean polls;

    boolean hasEnded;

    void resumeOn(Host host, boolean isLive) {
      process = host.process();
      var run = ++runs;
      var offset = view.isEmpty() ? 0 : view.get(view.size() - 1).offset();
      var query = FeedQuery.resuming(hosts.anyOf(FEEDS), offset, isLive && !polls);
      host.read(readers -> CompletableFuture.completedStage(readers.open(query)))
          .thenAccept(reader -> follow(reader, host.process(), run));
    }

    void follow(FeedReader reader, Node own, int run) {
      reader
          .next()
          .whenComplete(
              (entries, failure) -> {
                if (run != runs) {
                  reader.close();
                } else if (polls
                    && (failure instanceof RaftException || List.of().equals(entries))) {
                  hosts.later(upTo(isOver ? 5000 : 300), () -> resumeIfAt(run));
                } else if (failure != null) {
                  hosts
                      .world()
                      .fail(new AssertionError("A reader has failed: " + failure, failure));
                } else if (entries.isEmpty()) {
                  hasEnded = true;
                } else {
                  entries.stream()
                      .filter(entry -> !entry.persistenceId().startsWith("Account"))
                      .forEach(view::add);
                  hosts.later(
                      upTo(!isOver && random.nextInt(30) == 0 ? 1000 : 2),
                      () -> own.execute(() -> follow(reader, own, run)));
                }
              });
    }

    void resumeIfAt(int run) {
      if (run == runs) {
        resumeOn(hosts.anyOf(hosts.running()), false);
      }
    }

    List<String> events() {
      return view.stream().map(entry -> entry.persistenceId() + "#" + entry.number()).toList();
    }
  }

  private OrderStories(Hosts hosts, boolean hasOneClock) {
    this.hosts = hosts;
    this.random = hosts.random();
    this.hasOneClock = hasOneClock;
  }

  /** An order is written from any host, without a message from the host of its customer. */
  public static void oneClock(long seed) {
    Hosts.run(seed, 3, 3, hosts -> new OrderStories(hosts, true).run());
  }

  /**
   * The clocks jump by seconds in both directions. An order is written from its customer's host.
   */
  public static void skewedClocks(long seed) {
    Hosts.run(seed, 3, 3, hosts -> new OrderStories(hosts, false).run());
  }

  /** Like {@link #skewedClocks}, with one group instead of three. */
  public static void oneGroup(long seed) {
    Hosts.run(seed, 3, 1, hosts -> new OrderStories(hosts, false).run());
  }

  private void run() {
    hosts.settle();
    for (var host : hosts.all()) {
      var projection = new Projection();
      projections.add(projection);
      projection.resumeOn(host, true);
    }
    var polling = new Projection();
    polling.polls = true;
    projections.add(polling);
    polling.resumeOn(anyHost(), false);
    keepWriting();
    var end = hosts.time().plus(LENGTH);
    while (hosts.time().compareTo(end) < 0) {
      var victim = anyHost();
      injectFault(victim);
      letClockJump(victim);
      hosts.runFor(upTo(4000));
      hosts.network().heal();
      hosts.all().forEach(Host::start);
      letClockJump(anyHost());
      for (var projection : projections) {
        if (!projection.process.isAlive() || random.nextInt(4) == 0) {
          projection.resumeOn(anyHost(), true);
        }
      }
      hosts.runFor(upTo(4000));
    }
    isOver = true;
    hosts.runFor(Duration.ofSeconds(10));
    hosts.settle();
    requireOneOrder();
  }

  private void injectFault(Host victim) {
    switch (random.nextInt(7)) {
      case 0, 1, 2 -> hosts.partition(List.of(victim));
      case 3 -> hosts.network().cutOneWay(anyHost(), victim);
      case 4 -> victim.pause(upTo(3000));
      case 5 -> victim.kill();
      default -> victim.losePower();
    }
  }

  private void letClockJump(Host host) {
    if (!hasOneClock) {
      host.setClockSkew(upTo(20_000).minusSeconds(10));
    }
  }

  /** Bursts overlap in the groups, and pauses let the groups become quiescent. */
  private void keepWriting() {
    if (isOver) {
      return;
    }
    var host = anyHost();
    var customer = newId("Customer");
    write(host, customer)
        .thenRun(
            () -> {
              var order = newId("Order");
              customerOfOrder.put(order + "#1", customer + "#2");
              write(hasOneClock ? anyHost() : host, order);
            });
    hosts.later(upTo(hosts.anyOf(List.of(5, 5, 5, 100, 100, 800))), this::keepWriting);
  }

  private String newId(String type) {
    return type + "|" + ++ids + "-" + random.nextInt(100_000);
  }

  private CompletableFuture<Void> write(Host host, String id) {
    return host.ask(new Append(id, Append.ANY, TestEvents.append(id, 1, 2).events()))
        .thenRun(() -> acknowledged.addAll(List.of(id + "#1", id + "#2")));
  }

  private void requireOneOrder() {
    var rebuilt = new Projection();
    rebuilt.resumeOn(anyHost(), false);
    hosts.runFor(Duration.ofSeconds(15));
    require(rebuilt.hasEnded, "A rebuild has not ended.");
    var order = rebuilt.events();

    assertThat(customerOfOrder).as("orders").hasSizeGreaterThan(20);
    require(Set.copyOf(order).size() == order.size(), "A rebuild has repeated an event.");
    require(order.containsAll(acknowledged), "A rebuild has skipped an event.");
    customerOfOrder.forEach(
        (effect, cause) ->
            require(
                !order.contains(effect) || order.indexOf(cause) < order.indexOf(effect),
                effect + " precedes " + cause + "."));
    for (var projection : projections) {
      require(
          projection.events().equals(order),
          "The "
              + projection.view.size()
              + " events of a reader differ from the "
              + order.size()
              + " of a rebuild.");
    }
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new AssertionError(problem);
    }
  }

  private Host anyHost() {
    return hosts.anyOf(hosts.all());
  }

  private Duration upTo(int millis) {
    return Duration.ofMillis(random.nextInt(millis));
  }
}
