#!/usr/bin/env bash
# Apache Pekko Persistence Typed 1.7.0: lastSequenceNumber is wrong in the event handler, if the first write arrives during the recovery.
#
# Expected: the event handler sees the number of its event, as it does in a replay.
# Seen: it sees the number at which the recovery ended. A state that contains the number, such as the id of an order line, changes at the next
# recovery. If the command arrives after the recovery, the numbers are right.
#
# Output seen (Java 17):
#   during the recovery: persisted [a0 b0], replayed [a1 b2]
#   after the recovery: persisted [a1 b2], replayed [a1 b2]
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
      <artifactId>pekko-persistence-typed_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Numbers.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.concurrent.*;
import org.apache.pekko.actor.typed.*;
import org.apache.pekko.actor.typed.javadsl.*;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.*;

public class Numbers extends EventSourcedBehavior<String, String, String> {
  private static final BlockingQueue<String> STATES = new LinkedBlockingQueue<>();
  private final ActorContext<String> context;

  Numbers(ActorContext<String> context, String... commands) {
    super(PersistenceId.ofUniqueId("a"));
    this.context = context;
    List.of(commands).forEach(context.getSelf()::tell); // They arrive during the recovery.
  }

  public String emptyState() { return ""; }
  public EventHandler<String, String> eventHandler() { return (state, event) -> (state + " " + event + lastSequenceNumber(context)).trim(); }

  public CommandHandler<String, String, String> commandHandler() {
    return (state, command) -> switch (command) {
      case "later" -> Effect().none().thenRun(() -> List.of("write", "show").forEach(context.getSelf()::tell));
      case "write" -> Effect().persist(List.of("a", "b"));
      default -> Effect().stop().thenRun(() -> STATES.add(state));
    };
  }

  private static String run(String when, String... commands) throws Exception {
    var config = ConfigFactory.parseString("pekko.persistence.journal.plugin = pekko.persistence.journal.inmem");
    var system = ActorSystem.create(Behaviors.empty(), "numbers", ConfigFactory.load(config));
    system.systemActorOf(Behaviors.<String>setup(context -> new Numbers(context, commands)), "first", Props.empty());
    var persisted = STATES.take();
    system.systemActorOf(Behaviors.<String>setup(context -> new Numbers(context, "show")), "second", Props.empty());
    var result = "persisted [" + persisted + "], replayed [" + STATES.take() + "]";
    System.out.println(when + " the recovery: " + result);
    return result;
  }

  public static void main(String[] args) throws Exception {
    var same = run("during", "write", "show").equals("persisted [a0 b0], replayed [a1 b2]")
        & run("after", "later").equals("persisted [a1 b2], replayed [a1 b2]");
    Runtime.getRuntime().halt(same ? 0 : 1);
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Numbers.java
timeout 120 java -cp "$(cat classpath):." Numbers
