package io.pekkoraft.sharding.durability;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** A {@link LedgerNode} that also writes by itself, so that no client takes processor time. */
final class LoadedLedgerNode {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int FILL_EVENT_BYTES = 100_000;
  private static final int LOAD_EVENT_BYTES = 100;

  private final ActorSystem<?> system;
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong longestNanos = new AtomicLong();

  private LoadedLedgerNode(ActorSystem<?> system) {
    this.system = system;
  }

  public static void main(String[] args) {
    var replies = System.out;
    System.setOut(System.err);
    var system =
        ActorSystem.create(Behaviors.empty(), "ledgers", ConfigFactory.load("pekko-raft-cluster"));
    RaftSharding.get(system).init(Entity.of(Ledger.KEY, context -> new Ledger()));
    LedgerNode.serve(replies, new LoadedLedgerNode(system)::answer);
  }

  private CompletionStage<?> answer(String[] words) {
    return switch (words[1]) {
      case "fill" -> fill(words[2], Long.parseLong(words[3]) / FILL_EVENT_BYTES);
      case "load" -> {
        load(UUID.randomUUID().toString(), 0);
        yield CompletableFuture.completedStage("started");
      }
      case "measure" ->
          CompletableFuture.completedStage(
              written.getAndSet(0) + " " + failed.getAndSet(0) + " " + longestNanos.getAndSet(0));
      default -> LedgerNode.answer(system, words);
    };
  }

  private CompletionStage<Ledger.State> write(String id, int bytes) {
    return RaftSharding.get(system)
        .entityRefFor(Ledger.KEY, id)
        .ask(replyTo -> new Ledger.Write(0, bytes, replyTo), TIMEOUT);
  }

  private CompletionStage<String> fill(String prefix, long events) {
    return events == 0
        ? CompletableFuture.completedStage("filled")
        : write(events / 10 + prefix, FILL_EVENT_BYTES)
            .handle((state, failure) -> failure == null ? events - 1 : events)
            .thenCompose(left -> fill(prefix, left));
  }

  /** One client, which writes to 16 entities in turn, and waits for each reply. */
  private void load(String prefix, int number) {
    var start = System.nanoTime();
    write(number + prefix, LOAD_EVENT_BYTES)
        .whenComplete(
            (state, failure) -> {
              (failure == null ? written : failed).incrementAndGet();
              longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
              load(prefix, (number + 1) % 16);
            });
  }
}
