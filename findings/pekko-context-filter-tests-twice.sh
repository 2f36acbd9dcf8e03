#!/usr/bin/env bash
# Apache Pekko 1.7.0: the filter of a stream with context calls its predicate twice for each element that passes.
#
# Expected: one call for each element, as with the filter of a plain stream.
# Seen: two. The handler of a projection's atLeastOnceFlow is such a stream, so a filter that counts or remembers events there sees them twice.
#
# Output seen (Java 17):
#   plain [1, 2], with context [1, 1, 2, 2]
# Exits with 1 if the output differs.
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
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-bom_2.13</artifactId><version>1.7.0</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream_2.13</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.16</version></dependency>
  </dependencies>
</project>
POM

cat > Finding.java <<'JAVA'
import java.util.ArrayList;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;

public class Finding {
  public static void main(String[] args) {
    var system = ActorSystem.create();
    var plain = new ArrayList<Integer>();
    var withContext = new ArrayList<Integer>();
    Source.range(1, 2).filter(plain::add).run(system).toCompletableFuture().join();
    Source.range(1, 2).asSourceWithContext(number -> number).filter(withContext::add).asSource().run(system).toCompletableFuture().join();
    System.out.println("plain " + plain + ", with context " + withContext);
    system.terminate();
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Finding.java
seen=$(java -Dpekko.loglevel=OFF -cp "$(cat classpath):." Finding)
echo "$seen"
[ "$seen" = 'plain [1, 2], with context [1, 1, 2, 2]' ]
