#!/usr/bin/env bash
# Lincheck 3.7 on Java 25: the model checker misses a lost update if the second thread is created from a Runnable, and the test passes.
#
# Expected: runConcurrentTest finds that two threads increment a plain field without a lock, however the second thread is created. It does so on Java 17.
# Seen: on Java 25, it finds the race only if the thread is a subclass of Thread. With new Thread(runnable), the test passes without a warning.
#
# Output seen (Java 25):
#   new Thread(runnable): passed
#   subclass of Thread: race found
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
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <version>3.7</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Race.java <<'JAVA'
import java.util.function.Function;
import org.jetbrains.lincheck.Lincheck;

public class Race {
  static class Counter {
    int value;

    void increment() {
      value++;
    }
  }

  static String check(Function<Counter, Thread> newThread) {
    try {
      Lincheck.runConcurrentTest(100, () -> {
        var counter = new Counter();
        Thread thread = newThread.apply(counter);
        thread.start();
        counter.increment();
        try {
          thread.join();
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
        if (counter.value != 2) {
          throw new AssertionError("lost update");
        }
      });
      return "passed";
    } catch (AssertionError e) {
      return e.getMessage().contains("lost update") ? "race found" : e.getMessage();
    }
  }

  public static void main(String[] args) {
    System.out.println("new Thread(runnable): " + check(counter -> new Thread(() -> counter.increment())));
    System.out.println("subclass of Thread: " + check(counter -> new Thread() {
      @Override
      public void run() {
        counter.increment();
      }
    }));
    System.exit(0);
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Race.java
timeout 120 java -XX:+EnableDynamicAgentLoading -Dlincheck.logLevel=ERROR -cp "$(cat classpath):." Race | tee output
diff - output <<'EXPECTED'
new Thread(runnable): passed
subclass of Thread: race found
EXPECTED
