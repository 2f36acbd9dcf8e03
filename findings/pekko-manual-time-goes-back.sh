#!/usr/bin/env bash
# Apache Pekko TestKit 1.7.0: a timer without a delay can undo the rest of a jump of ManualTime.
#
# Expected: after timePasses(1 hour), the scheduler's time is an hour later, whatever timers other threads start meanwhile.
# Seen: starting a timer with a delay of zero runs all due timers on the calling thread, and sets the scheduler's time to that of each. If an actor does so during
# a jump, it can set the time after the jump has ended. The scheduler is then back within that jump, and later timers fire too late. A delay of 1 ns avoids this.
#
# Output seen (2 000 jumps of an hour; during each, another thread starts and cancels timers; Java 17; the first number varies):
#   delay of 0 ns: 24 jumps ended before the hour
#   delay of 1 ns: 0 jumps ended before the hour
# Exits with 1 when no jump falls short with a delay of zero, or one does with 1 ns.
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
      <artifactId>pekko-testkit_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Jumps.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.pekko.event.NoLogging;
import org.apache.pekko.testkit.ExplicitlyTriggeredScheduler;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.DurationConverters;

public class Jumps {
  static final Duration HOUR = Duration.ofHours(1);

  static boolean fallsShort(Duration delay) {
    var scheduler = new ExplicitlyTriggeredScheduler(ConfigFactory.empty(), NoLogging.getInstance(), Thread::new);
    var context = ExecutionContext.global();
    var actor = new Thread(() -> {
      for (var timer = 0; timer < 3000; timer++) {
        scheduler.scheduleOnce(delay, () -> {}, context).cancel();
      }
    });
    scheduler.scheduleOnce(Duration.ofMinutes(1), () -> {
      if (actor.getState() == Thread.State.NEW) {
        actor.start();
      }
    }, context);
    for (var minute = 2; minute < 60; minute++) {
      scheduler.scheduleOnce(Duration.ofMinutes(minute), Thread::yield, context);
    }
    scheduler.timePasses(DurationConverters.toScala(HOUR));
    try {
      actor.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    return scheduler.currentTimeMs() < HOUR.toMillis();
  }

  public static void main(String[] args) {
    var delay = Duration.ofNanos(Long.parseLong(args[0]));
    var pool = Executors.newFixedThreadPool(20); // Each jump first pauses for 100 ms.
    var jumps = Stream.generate(() -> CompletableFuture.supplyAsync(() -> fallsShort(delay), pool)).limit(2000).toList();
    System.out.println(jumps.stream().filter(CompletableFuture::join).count());
    pool.shutdown();
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Jumps.java
for nanos in 0 1; do
  short[nanos]=$(java -cp "$(cat classpath):." Jumps "$nanos")
  echo "delay of $nanos ns: ${short[nanos]} jumps ended before the hour"
done
[ "${short[0]}" -gt 0 ] && [ "${short[1]}" -eq 0 ]
