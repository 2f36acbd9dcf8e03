#!/usr/bin/env bash
# Apache Pekko 1.7.0: two typed actor systems with the same name are equal.
#
# Expected: two running systems differ, as their classic systems do.
# Seen: they are equal and have one hash code. All nodes of a cluster must have the same name, so a test that runs several in one JVM, and keeps them
# in a set or as the keys of a map, is left with one.
#
# Output seen (Java 17):
#   two systems make a set of 1 typed and 2 classic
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

cat > Systems.java <<'JAVA'
import java.util.HashSet;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

public class Systems {
  public static void main(String[] args) {
    var first = ActorSystem.create(Behaviors.empty(), "shop");
    var second = ActorSystem.create(Behaviors.empty(), "shop");
    System.out.printf(
        "two systems make a set of %d typed and %d classic%n",
        new HashSet<>(List.of(first, second)).size(),
        new HashSet<>(List.of(first.classicSystem(), second.classicSystem())).size());
    first.terminate();
    second.terminate();
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Systems.java
seen=$(java -cp "$(cat classpath):." Systems)
echo "$seen"
[ "$seen" = "two systems make a set of 1 typed and 2 classic" ]
