package io.pekkoraft.sharding.durability;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Keeps 256 requests to {@link Ledger}s in flight, and checks each reply: it has all writes that an
 * earlier reply had, none twice, and none that was refused or never sent.
 */
final class LedgerClient {
  private static final int IN_FLIGHT = 256;
  private static final Set<String> WITHOUT_EFFECT =
      Set.of("NotLeader", "Overloaded", "CommandRefused", "CommandFailed");

  private final Supplier<LedgerProcess> nodes;
  private final int eventBytes;
  private final byte[] nextNumber;
  private final AtomicLongArray required;
  private final AtomicLongArray allowed;
  private final Semaphore permits = new Semaphore(IN_FLIGHT);
  private final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();

  LedgerClient(Supplier<LedgerProcess> nodes, int ledgers, int eventBytes) {
    this.nodes = nodes;
    this.eventBytes = eventBytes;
    nextNumber = new byte[ledgers];
    required = new AtomicLongArray(ledgers);
    allowed = new AtomicLongArray(ledgers);
  }

  /** Sends one write, and does not repeat it. Completes with whether it was acknowledged. */
  synchronized CompletableFuture<Boolean> write(int ledger) {
    var number = nextNumber[ledger]++;
    assertThat((int) number).as("writes to ledger %d", ledger).isLessThan(Long.SIZE);
    allowed.addAndGet(ledger, 1L << number);
    return send("write " + ledger + " " + number + " " + eventBytes, ledger, 1L << number);
  }

  /** Returns when each of the ledgers has acknowledged a write. */
  void writeAll(IntStream ledgers) {
    untilAnswered(ledgers, this::write);
  }

  /** Returns when each of the ledgers has been read, and fails if any reply so far was wrong. */
  void verify(IntStream ledgers) {
    untilAnswered(ledgers, ledger -> send("get " + ledger, ledger, 0));
    assertThat(violations).isEmpty();
  }

  /** Checks the fold of a ledger's stored events like a reply, and returns it. */
  String verifyStored(int ledger) throws Exception {
    var fold = await(nodes.get().ask("fold " + ledger));
    assertThat(fold).startsWith("state");
    check(ledger, required.get(ledger), fold);
    assertThat(violations).isEmpty();
    return fold;
  }

  int acknowledged() {
    return outcomes.getOrDefault("written", 0);
  }

  /** The number of requests by their outcome. */
  Map<String, Integer> outcomes() {
    return outcomes;
  }

  private void untilAnswered(IntStream ledgers, IntFunction<CompletableFuture<Boolean>> request) {
    var open = ledgers.toArray();
    for (var attempt = 0; open.length > 0; attempt++) {
      assertThat(attempt).as("attempts; outcomes: %s", outcomes).isLessThan(20);
      var asked = open;
      var replies = Arrays.stream(asked).mapToObj(request).toList();
      open =
          IntStream.range(0, asked.length)
              .filter(i -> !replies.get(i).join())
              .map(i -> asked[i])
              .toArray();
    }
  }

  private CompletableFuture<Boolean> send(String request, int ledger, long write) {
    permits.acquireUninterruptibly();
    var expected = required.get(ledger) | write;
    return nodes
        .get()
        .ask(request)
        .thenApply(
            reply -> {
              if (!reply.startsWith("state")) {
                if (WITHOUT_EFFECT.contains(reply)) {
                  allowed.addAndGet(ledger, -write);
                }
                outcomes.merge(reply, 1, Integer::sum);
                CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS)
                    .execute(permits::release);
                return false;
              }
              check(ledger, expected, reply);
              outcomes.merge(write == 0 ? "read" : "written", 1, Integer::sum);
              permits.release();
              return true;
            });
  }

  private void check(int ledger, long expected, String reply) {
    var words = reply.split(" ");
    var writes = Long.parseLong(words[1]);
    var events = Long.parseLong(words[2]);
    if ((expected & ~writes) != 0
        || (writes & ~allowed.get(ledger)) != 0
        || events != Long.bitCount(writes)
        || Long.parseLong(words[3]) != events * eventBytes) {
      violations.add(
          "ledger %d: %s; required %d, allowed %d"
              .formatted(ledger, reply, expected, allowed.get(ledger)));
    }
    required.accumulateAndGet(ledger, writes, (before, seen) -> before | seen);
  }
}
