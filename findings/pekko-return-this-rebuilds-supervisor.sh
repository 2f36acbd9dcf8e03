#!/usr/bin/env bash
# Apache Pekko Actor Typed 1.7.0: under a supervisor, a handler that returns `this` makes Pekko allocate for each message.
#
# Expected: an AbstractBehavior may return `this` or Behaviors.same() from a handler, and both cost the same.
# Seen: for `this`, the interceptor that implements the supervision is created anew after each message. Behaviors.same() keeps it. An actor that is
# spawned with ActorSystem.systemActorOf has such a supervisor even if its own code asks for none.
#
# Output seen (Java 17, without the JIT compiler):
#   spawn: returning this allocates more than Behaviors.same(): false
#   spawn with Behaviors.supervise: returning this allocates more than Behaviors.same(): true
#   systemActorOf: returning this allocates more than Behaviors.same(): true
# Exits with 1 when this output changes.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId>
  <artifactId>finding</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-actor-typed_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Allocations.java <<'JAVA'
import com.sun.management.ThreadMXBean;
import com.typesafe.config.ConfigFactory;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.actor.typed.*;
import org.apache.pekko.actor.typed.javadsl.*;

public class Allocations {
  private static final int MESSAGES = 1000;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** Sends messages to itself, and reports the fewest bytes that its thread has allocated between two of them. */
  private static class Counter extends AbstractBehavior<Integer> {
    private final boolean returnsThis;
    private final CompletableFuture<Long> result;
    private long before = -1;
    private long fewest = Long.MAX_VALUE;

    Counter(ActorContext<Integer> context, boolean returnsThis, CompletableFuture<Long> result) {
      super(context);
      this.returnsThis = returnsThis;
      this.result = result;
    }

    @Override
    public Receive<Integer> createReceive() {
      return newReceiveBuilder().onAnyMessage(this::onNumber).build();
    }

    private Behavior<Integer> onNumber(int number) {
      var now = THREADS.getCurrentThreadAllocatedBytes();
      if (before >= 0) {
        fewest = Math.min(fewest, now - before);
      }
      before = now;
      if (number < MESSAGES) {
        getContext().getSelf().tell(number + 1);
      } else {
        result.complete(fewest);
      }
      return returnsThis ? this : Behaviors.same();
    }
  }

  private static long bytesPerMessage(Function<Behavior<Integer>, ActorRef<Integer>> spawn, boolean returnsThis) {
    var result = new CompletableFuture<Long>();
    spawn.apply(Behaviors.setup(context -> new Counter(context, returnsThis, result))).tell(0);
    return result.join();
  }

  private static boolean compare(String how, Function<Behavior<Integer>, ActorRef<Integer>> spawn) {
    var isMore = bytesPerMessage(spawn, true) > bytesPerMessage(spawn, false);
    System.out.println(how + ": returning this allocates more than Behaviors.same(): " + isMore);
    return isMore;
  }

  public static void main(String[] args) {
    // One thread runs all messages of an actor, so that its count of allocated bytes applies.
    var config = ConfigFactory.parseString("pekko.loglevel = OFF, pekko.actor.default-dispatcher.throughput = 10000");
    var system = ActorSystem.create(SpawnProtocol.create(), "allocations", config.withFallback(ConfigFactory.load()));
    Function<Behavior<Integer>, ActorRef<Integer>> spawn =
        behavior ->
            AskPattern.<SpawnProtocol.Command, ActorRef<Integer>>ask(
                    system,
                    replyTo -> new SpawnProtocol.Spawn<>(behavior, "", Props.empty(), replyTo),
                    java.time.Duration.ofSeconds(30),
                    system.scheduler())
                .toCompletableFuture()
                .join();
    var plain = compare("spawn", spawn);
    var supervised =
        compare(
            "spawn with Behaviors.supervise",
            behavior -> spawn.apply(Behaviors.supervise(behavior).onFailure(SupervisorStrategy.restart())));
    var systemActor = compare("systemActorOf", behavior -> system.systemActorOf(behavior, "a" + System.nanoTime(), Props.empty()));
    Runtime.getRuntime().halt(!plain && supervised && systemActor ? 0 : 1);
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Allocations.java
timeout 120 java -Xint -cp "$(cat classpath):." Allocations
