#!/usr/bin/env bash
# Apache Pekko Projection 1.0.0 on Pekko 1.7.0: the test kit can't run a projection with an ActorHandler.
#
# Expected: a module that was built for Pekko 1.0 runs on each later 1.x. Other handlers do.
# Seen: the test kit throws NoSuchMethodError when it supervises the handler's actor, because Behaviors.Supervise has changed its binary form.
#
# Output seen (Java 17):
#   no method Behaviors$Supervise$.onFailure$extension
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
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-testkit_2.13</artifactId><version>1.0.0</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-jdbc_2.13</artifactId><version>1.0.0</version></dependency>
    <dependency><groupId>org.scala-lang</groupId><artifactId>scala-library</artifactId><version>2.13.18</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.16</version></dependency>
  </dependencies>
</project>
POM

cat > Finding.java <<'JAVA'
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.ActorHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.apache.pekko.projection.testkit.javadsl.ProjectionTestKit;
import org.apache.pekko.projection.testkit.javadsl.TestSourceProvider;
import org.apache.pekko.stream.javadsl.Source;

public class Finding extends ActorHandler<Integer, Integer> {
  Finding() {
    super(Behaviors.ignore());
  }

  @Override
  public CompletionStage<Done> process(ActorRef<Integer> actor, Integer number) {
    return CompletableFuture.completedFuture(Done.done());
  }

  public static void main(String[] args) {
    var kit = ActorTestKit.create();
    var source = TestSourceProvider.<Integer, Integer>create(Source.single(1), number -> number);
    // The error comes before the first session, so no database is needed.
    var projection = JdbcProjection.atLeastOnceAsync(ProjectionId.of("numbers", "1"), source, () -> null, Finding::new, kit.system());
    try {
      ProjectionTestKit.create(kit.system()).run(projection, () -> {});
      System.out.println("it runs");
    } catch (NoSuchMethodError e) {
      System.out.println("no method " + e.getMessage().replaceAll(".*scaladsl[.]|[(].*", ""));
    } finally {
      kit.shutdownTestKit();
    }
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Finding.java
seen=$(java -Dpekko.loglevel=OFF -Dpekko.projection.jdbc.dialect=h2-dialect -Dpekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size=1 -cp "$(cat classpath):." Finding)
echo "$seen"
[ "$seen" = 'no method Behaviors$Supervise$.onFailure$extension' ]
