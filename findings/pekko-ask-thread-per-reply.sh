#!/usr/bin/env bash
# Apache Pekko 1.7.0, Java API: on a machine with one or two processors, the stage after an ask runs on a new thread for each reply.
#
# Expected: a stage after AskPattern.ask(...).thenApply(...) runs on a pool: that of the actor system, or the common pool.
# Seen: with two processors, each reply starts a thread, which ends after the stage. Scala's future is converted to a CompletableFuture, whose default executor is the common
# pool only if that has more than one worker, which takes three processors. Containers often have two. The start of the thread delays the replying actor.
#
# Output seen (1000 asks, one after the other, Java 17):
#   2 processors: the stages after 1000 asks ran on 1000 threads
#   4 processors: the stages after 1000 asks ran on 1 to 3 threads
# Run it with Java 17. In Java 25, CompletableFuture always uses the common pool.
# Exits with 1 when fewer than 900 threads are counted with two processors, or more than 3 with four.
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
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <version>2.0.16</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Asks.java <<'JAVA'
import java.time.Duration;
import java.util.HashSet;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

public class Asks {
  record Ping(ActorRef<String> replyTo) {}

  public static void main(String[] args) throws Exception {
    var system =
        ActorSystem.create(
            Behaviors.<Ping>receiveMessage(
                ping -> {
                  ping.replyTo().tell("pong");
                  return Behaviors.same();
                }),
            "asks");
    var threads = new HashSet<Long>();
    for (var i = 0; i < 1000; i++) {
      threads.add(
          AskPattern.<Ping, String>ask(system, Ping::new, Duration.ofSeconds(10), system.scheduler())
              .thenApply(pong -> Thread.currentThread().getId())
              .toCompletableFuture()
              .get());
    }
    threads.remove(Thread.currentThread().getId()); // The reply was there before thenApply was called.
    System.out.println(threads.size());
    system.terminate();
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Asks.java
for processors in 2 4; do
  count=$(java -XX:ActiveProcessorCount=$processors -cp "$(cat classpath):." Asks)
  echo "$processors processors: the stages after 1000 asks ran on $count threads"
  declare "with_$processors=$count"
done
[ "$with_2" -ge 900 ] && [ "$with_4" -le 3 ]
