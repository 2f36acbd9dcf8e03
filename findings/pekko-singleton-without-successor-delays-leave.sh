#!/usr/bin/env bash
# Apache Pekko Cluster Singleton 1.7.0: if a release removes or renames a singleton, the oldest node needs 10 s longer to leave, and singletons that are new in the release start that much later.
# The coordinator of an entity type or of a sharded daemon process is such a singleton.
#
# Expected: a leaving node stops a singleton that the next oldest node does not have, and leaves as fast as after a hand-over.
# Seen: its ClusterSingletonManager can't tell a missing successor from a slow one. It repeats TakeOverFromMe once a second, at least 12 times, and holds the phase cluster-exiting
# of the coordinated shutdown until that times out after 10 s. The manager of a new singleton gets no answer to HandOverToMe either, and waits until the old node is removed.
# With the split brain resolver, which has a removal margin of 20 s, it waits longer still.
#
# Output seen (two actor systems in one JVM; the older one shuts down; Java 17):
#   singleton, same name: cluster-exiting took 504 ms; the actor started on the new node 743 ms after the shutdown began
#   singleton, renamed: cluster-exiting took 10031 ms; the actor started on the new node 11081 ms after the shutdown began
#   daemon process, same name: cluster-exiting took 510 ms; the actor started on the new node 475 ms after the shutdown began
#   daemon process, renamed: cluster-exiting took 10011 ms; the actor started on the new node 10598 ms after the shutdown began
#   singleton, renamed, split brain resolver: cluster-exiting took 10019 ms; the actor started on the new node 25403 ms after the shutdown began
# Exits with 1 unless the phase takes at most 5 s with the same name, and 9.5 to 12 s with another name, whose actor must not start within 9.5 s. Takes two minutes.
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
      <artifactId>pekko-cluster-sharding-typed_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <version>2.0.17</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Leave.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;

public class Leave {
  static ActorSystem<Void> system() {
    return ActorSystem.create(
        Behaviors.empty(),
        "shop",
        ConfigFactory.parseString(
                "pekko { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster,"
                    + " remote.artery.canonical { hostname = 127.0.0.1, port = 0 },"
                    + " cluster.jmx.enabled = off,"
                    + " coordinated-shutdown.run-by-jvm-shutdown-hook = off }")
            .withFallback(ConfigFactory.load()));
  }

  /** Returns the time at which the actor first starts on this node. */
  static CompletableFuture<Long> init(ActorSystem<?> system, String kind, String name) {
    var started = new CompletableFuture<Long>();
    Behavior<String> actor =
        Behaviors.setup(
            context -> {
              started.complete(System.nanoTime());
              return Behaviors.empty();
            });
    if (kind.equals("singleton")) {
      ClusterSingleton.get(system).init(SingletonActor.of(actor, name));
    } else {
      ShardedDaemonProcess.get(system).init(String.class, name, 1, number -> actor);
    }
    return started;
  }

  /** Returns the time at which the shutdown reaches the phase. */
  static CompletableFuture<Long> reached(ActorSystem<?> system, String phase) {
    var reached = new CompletableFuture<Long>();
    CoordinatedShutdown.get(system).addTask(phase, "time", () -> {
      reached.complete(System.nanoTime());
      return CompletableFuture.completedFuture(Done.getInstance());
    });
    return reached;
  }

  static long await(CompletableFuture<Long> time) throws Exception {
    return time.get(60, TimeUnit.SECONDS);
  }

  /** Arguments: singleton or daemon; its name on the new node. On the old node, its name is "a". */
  public static void main(String[] args) {
    var exitCode = 1;
    try {
      var oldNode = system();
      var address = Cluster.get(oldNode).selfAddress();
      Cluster.get(oldNode).join(address);
      await(init(oldNode, args[0], "a"));
      var newNode = system();
      var started = init(newNode, args[0], args[1]);
      var up = new CompletableFuture<Long>();
      Cluster.get(newNode).registerOnMemberUp(() -> up.complete(System.nanoTime()));
      Cluster.get(newNode).join(address);
      await(up);

      var exiting = reached(oldNode, "cluster-exiting");
      var exited = reached(oldNode, "cluster-exiting-done");
      var shutdownAt = System.nanoTime();
      CoordinatedShutdown.get(oldNode).runAll(CoordinatedShutdown.unknownReason());
      System.out.println((await(exited) - await(exiting)) / 1_000_000 + " " + (await(started) - shutdownAt) / 1_000_000);
      exitCode = 0;
    } catch (Exception e) {
      e.printStackTrace();
    }
    System.exit(exitCode);
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Leave.java
# run LABEL KIND NEW_NAME MINIMUM MAXIMUM [JAVA_OPTION...]: the two numbers limit the phase, in milliseconds.
run() {
  local times phase start
  times=$(java "${@:6}" -cp "$(cat classpath):." Leave "$2" "$3")
  read -r phase start <<< "$times"
  echo "$1: cluster-exiting took $phase ms; the actor started on the new node $start ms after the shutdown began"
  [ "$phase" -ge "$4" ] && [ "$phase" -le "$5" ] && [ "$start" -ge "$4" ]
}
run "singleton, same name" singleton a 0 5000
run "singleton, renamed" singleton b 9500 12000
run "daemon process, same name" daemon a 0 5000
run "daemon process, renamed" daemon b 9500 12000
run "singleton, renamed, split brain resolver" singleton b 9500 12000 -Dpekko.cluster.downing-provider-class=org.apache.pekko.cluster.sbr.SplitBrainResolverProvider
