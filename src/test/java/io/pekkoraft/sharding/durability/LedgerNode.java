package io.pekkoraft.sharding.durability;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.health.Health;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * An application with {@link Ledger}s and the default settings. Each line of its input is a request
 * that begins with an id, and each line of its output a reply with that id.
 */
final class LedgerNode {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private LedgerNode() {}

  public static void main(String[] args) {
    var replies = System.out;
    System.setOut(System.err);
    var system =
        ActorSystem.create(Behaviors.empty(), "ledgers", ConfigFactory.load("pekko-raft-cluster"));
    RaftSharding.get(system).init(Entity.of(Ledger.KEY, context -> new Ledger()));
    serve(replies, words -> answer(system, words));
  }

  static void serve(PrintStream replies, Function<String[], CompletionStage<?>> answer) {
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .map(line -> line.split(" "))
        .forEach(
            words ->
                answer
                    .apply(words)
                    .whenComplete(
                        (reply, failure) ->
                            replies.println(
                                words[0] + " " + (failure == null ? reply : nameOf(failure)))));
    Runtime.getRuntime().halt(0);
  }

  static CompletionStage<?> answer(ActorSystem<?> system, String[] words) {
    var sharding = RaftSharding.get(system);
    return switch (words[1]) {
      case "ready" ->
          Health.get(system)
              .ready()
              .thenApply(report -> report.isHealthy() ? "yes" : report.problems());
      case "balanced" ->
          sharding
              .placement()
              .status()
              .thenApply(
                  status ->
                      status.balanced() && status.dataDirs().size() == Integer.parseInt(words[2])
                          ? "yes"
                          : status);
      default ->
          sharding
              .entityRefFor(Ledger.KEY, words[2])
              .<Ledger.State>ask(replyTo -> command(words, replyTo), TIMEOUT)
              .thenApply(LedgerNode::text);
    };
  }

  static Ledger.Command command(String[] words, ActorRef<Ledger.State> replyTo) {
    return words[1].equals("get")
        ? new Ledger.Get(replyTo)
        : new Ledger.Write(Integer.parseInt(words[3]), Integer.parseInt(words[4]), replyTo);
  }

  static String text(Ledger.State state) {
    return "state " + state.writes() + " " + state.events() + " " + state.bytes();
  }

  private static String nameOf(Throwable failure) {
    return (failure instanceof CompletionException ? failure.getCause() : failure)
        .getClass()
        .getSimpleName();
  }
}
