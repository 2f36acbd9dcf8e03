#!/usr/bin/env bash
# Apache Pekko Cluster 1.7.0: the actor of a downing provider runs on the application's default dispatcher.
#
# Expected: pekko.cluster.use-dispatcher keeps the actors of the cluster away from the application's work. That includes the actor that decides which members are downed.
# Seen: if the provider's Props name no dispatcher, its actor runs on the default dispatcher, although that setting names the internal dispatcher. Pekko's own split brain resolver names none.
# An application that blocks the default dispatcher therefore also delays the decisions about downing.
#
# Output seen (Java 17):
#   cluster core: pekko.actor.internal-dispatcher
#   split brain resolver: pekko.actor.default-dispatcher
# Exits with 1 when the output differs.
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
      <artifactId>pekko-cluster-typed_2.13</artifactId>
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

cat > Dispatchers.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;

public class Dispatchers {
  static String dispatcherOf(ActorSystem system, String path) throws Exception {
    var actor = system.actorSelection(path).resolveOne(Duration.ofSeconds(20)).toCompletableFuture().get();
    return ((org.apache.pekko.actor.ActorCell) ((ActorRefWithCell) actor).underlying()).dispatcher().id();
  }

  public static void main(String[] args) throws Exception {
    var system =
        ActorSystem.create(
            "shop",
            ConfigFactory.parseString(
                    "pekko { actor.provider = cluster, remote.artery.canonical { hostname = 127.0.0.1, port = 0 },"
                        + " cluster.downing-provider-class = org.apache.pekko.cluster.sbr.SplitBrainResolverProvider }")
                .withFallback(ConfigFactory.load()));
    Cluster.get(system);
    try {
      System.out.println("cluster core: " + dispatcherOf(system, "/system/cluster/core/daemon"));
      System.out.println("split brain resolver: " + dispatcherOf(system, "/system/cluster/core/daemon/downingProvider"));
    } finally {
      Runtime.getRuntime().halt(0);
    }
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Dispatchers.java
java -cp "$(cat classpath):." Dispatchers | tee output
grep -qx "cluster core: pekko.actor.internal-dispatcher" output
grep -qx "split brain resolver: pekko.actor.default-dispatcher" output
