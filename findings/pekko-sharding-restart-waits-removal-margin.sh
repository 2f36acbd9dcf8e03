#!/usr/bin/env bash
# Apache Pekko Cluster Sharding 1.7.0: with the split brain resolver, the shards of a crashed node stay unavailable for 20 s to over a minute after the node has restarted and rejoined.
#
# Expected: a node that joins under the address of a member shows that the member's process has ended. Pekko downs and removes that member at once, without the split brain
# resolver's stable-after. So its shards start again as soon as it is removed.
# Seen: the shard coordinator still waits for the downing provider's removal margin, which is meant to give a downed node on the other side of a partition time to stop. The
# split brain resolver's margin is its stable-after, 20 s. A cluster singleton has a removal margin of its own, but an entity type has none.
# During the margin, the coordinator also rebalances shards to the restarted node, including shards of the ended process. It then asks that process to hand such a shard off, and
# allocates the shard again only after handoff-timeout, 60 s.
#
# Output seen (two processes; the second is killed and started again on the same port; Java 17):
#   split brain resolver: all entities answered 72 s after the restarted node was up
#   split brain resolver, no rebalancing: all entities answered 20 s after the restarted node was up
#   no downing provider: all entities answered 0 s after the restarted node was up
# Exits with 1 when the times are not 50 to 89 s, 15 to 30 s and at most 10 s. Takes three minutes.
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
      <artifactId>pekko-cluster-sharding_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Restart.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;

public class Restart {
  static class Entity extends AbstractActor {
    @Override
    public Receive createReceive() {
      return receiveBuilder().matchAny(message -> getSender().tell(message, getSelf())).build();
    }
  }

  static class Extractor extends ShardRegion.HashCodeMessageExtractor {
    Extractor() {
      super(8);
    }

    @Override
    public String entityId(Object message) {
      return (String) message;
    }
  }

  static ActorSystem system(String provider, String port) {
    return ActorSystem.create(
        "shop",
        ConfigFactory.parseString(
                "pekko { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster,"
                    + " remote.artery.canonical { hostname = 127.0.0.1, port = " + port + " },"
                    + " cluster { retry-unsuccessful-join-after = 1s, downing-provider-class = \"" + provider + "\" },"
                    + " coordinated-shutdown.run-by-jvm-shutdown-hook = off }")
            .withFallback(ConfigFactory.load()));
  }

  static ActorRef region(ActorSystem system) {
    return ClusterSharding.get(system).start("cart", Props.create(Entity.class), ClusterShardingSettings.create(system), new Extractor());
  }

  static void await(Callable<Boolean> condition) throws Exception {
    var deadline = System.nanoTime() + Duration.ofSeconds(90).toNanos();
    while (!condition.call()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("The condition did not hold within 90 s.");
      }
      Thread.sleep(100);
    }
  }

  static int registered(ActorRef region) throws Exception {
    var regions = Patterns.ask(region, ShardRegion.getCurrentRegionsInstance(), Duration.ofSeconds(20));
    return ((ShardRegion.CurrentRegions) regions.toCompletableFuture().get()).getRegions().size();
  }

  static boolean allAnswer(ActorRef region) {
    return IntStream.range(0, 8)
        .mapToObj(i -> Patterns.ask(region, "" + i, Duration.ofMillis(500)).handle((answer, failure) -> failure == null))
        .toList()
        .stream()
        .allMatch(answered -> answered.toCompletableFuture().join());
  }

  static Set<UniqueAddress> up(Cluster cluster) {
    var up = new HashSet<UniqueAddress>();
    for (var member : cluster.state().getMembers()) {
      if (member.status() == MemberStatus.up()) {
        up.add(member.uniqueAddress());
      }
    }
    return up;
  }

  /** Arguments: the downing provider; for the second node also its port and the address of the first. */
  public static void main(String[] args) throws Exception {
    if (args.length > 1) {
      var system = system(args[0], args[1]);
      Cluster.get(system).join(AddressFromURIString.parse(args[2]));
      region(system);
      System.in.read(); // Returns when the first process ends.
      System.exit(0);
    }
    var exitCode = 1;
    try {
      System.out.println(secondsUntilEntitiesAnswer(args[0]));
      exitCode = 0;
    } catch (Exception e) {
      e.printStackTrace();
    }
    System.exit(exitCode);
  }

  static long secondsUntilEntitiesAnswer(String provider) throws Exception {
    var system = system(provider, "0");
    var cluster = Cluster.get(system);
    cluster.join(cluster.selfAddress());
    var region = region(system);
    await(() -> up(cluster).size() == 1);
    String port;
    try (var socket = new ServerSocket(0)) {
      port = "" + socket.getLocalPort();
    }
    var second = new ProcessBuilder("java", "-cp", System.getProperty("java.class.path"), "Restart", provider, port, cluster.selfAddress().toString());
    var process = second.start();
    await(() -> registered(region) == 2);
    await(() -> allAnswer(region));
    var before = up(cluster);

    process.destroyForcibly().waitFor();
    second.start();
    await(() -> up(cluster).size() == 2 && !up(cluster).equals(before));
    var rejoinedAt = System.nanoTime();
    await(() -> allAnswer(region));
    return Duration.ofNanos(System.nanoTime() - rejoinedAt).toSeconds();
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Restart.java
# run LABEL PROVIDER REBALANCE_INTERVAL MINIMUM MAXIMUM: the last two limit the time in seconds.
run() {
  local seconds
  seconds=$(java -Dpekko.cluster.sharding.rebalance-interval="$3" -cp "$(cat classpath):." Restart "$2")
  echo "$1: all entities answered $seconds s after the restarted node was up"
  [ "$seconds" -ge "$4" ] && [ "$seconds" -le "$5" ]
}
resolver=org.apache.pekko.cluster.sbr.SplitBrainResolverProvider
run "split brain resolver" $resolver 10s 50 89 # 10s is the default.
run "split brain resolver, no rebalancing" $resolver 1h 15 30
run "no downing provider" "" 10s 0 10
