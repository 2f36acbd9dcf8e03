#!/usr/bin/env bash
# Apache Pekko Remote (Artery) 1.7.0: messages to an actor that has not started yet can turn all later messages from the same sender to that actor into dead letters.
#
# Expected: messages to an actor that does not exist yet are lost. Messages after its start arrive.
# Seen: messages after the start arrive at first. The receiving system counts the messages for each actor path, also for paths without an actor. It tells the sender to replace
# the most frequent paths by numbers (compression.actor-refs, advertisement-interval: 1 minute by default). The number of a path without an actor still means "no actor"
# after an actor has started there, so from then on each message to that path is a dead letter. This affects every sender to a fixed path of a node that restarts. Nothing is logged at WARN.
# With actor-refs.max = off, all messages after the start arrive.
#
# Output seen (100 messages/s to a fixed path, advertisement-interval = 5s; Java 17):
#   actor started before the first message: received in the first 3 s: yes, after 12 s: yes
#   actor started 1 s after the first message: received in the first 3 s: yes, after 12 s: no
#   the same with compression.actor-refs.max = off: received in the first 3 s: yes, after 12 s: yes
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
      <artifactId>pekko-remote_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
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

cat > Early.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

public class Early {
  static ActorSystem<Void> system(String name, String max) {
    return ActorSystem.create(
        Behaviors.empty(),
        name,
        ConfigFactory.parseString(
                "pekko { actor.provider = remote, remote.warn-about-direct-use = off, log-dead-letters = off,"
                    + " remote.artery { transport = tcp, canonical { hostname = 127.0.0.1, port = 0 },"
                    + " advanced.compression.actor-refs { max = " + max + ", advertisement-interval = 5s } } }")
            .withFallback(ConfigFactory.load()));
  }

  public static void main(String[] args) throws Exception {
    var received = new AtomicInteger();
    var to = system("to", args[1]);
    var from = system("from", args[1]);
    Runnable start =
        () ->
            to.systemActorOf(
                Behaviors.receiveMessage(
                    (String message) -> {
                      received.incrementAndGet();
                      return Behaviors.same();
                    }),
                "inbox",
                Props.empty());
    if (args[0].equals("before")) {
      start.run();
      Thread.sleep(500);
    }
    var path = to.address() + "/system/inbox";
    ActorRef<String> inbox = ActorRefResolver.get(from).resolveActorRef(path);
    from.scheduler()
        .scheduleAtFixedRate(
            Duration.ZERO, Duration.ofMillis(10), () -> inbox.tell("hello"), from.executionContext());
    Thread.sleep(1_000);
    if (!args[0].equals("before")) {
      start.run();
    }
    Thread.sleep(2_000);
    var first = received.getAndSet(0) > 0;
    Thread.sleep(9_000);
    received.set(0);
    Thread.sleep(2_000);
    System.out.println((first ? "yes" : "no") + " " + (received.get() > 0 ? "yes" : "no"));
    System.exit(0);
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Early.java
run() {
  local first later
  read -r first later < <(java -cp "$(cat classpath):." Early "$2" "$3")
  echo "$1: received in the first 3 s: $first, after 12 s: $later"
  [ "$first $later" = "$4" ]
}
run "actor started before the first message" before 256 "yes yes"
run "actor started 1 s after the first message" after 256 "yes no"
run "the same with compression.actor-refs.max = off" after off "yes yes"
