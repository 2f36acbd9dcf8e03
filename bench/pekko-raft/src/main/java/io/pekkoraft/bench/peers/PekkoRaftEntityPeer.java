package io.pekkoraft.bench.peers;

import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.EntityRef;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Replicated entities of Pekko Raft. All of them are in one group, which makes them comparable with
 * a plain group; they take the commands in turn.
 */
public final class PekkoRaftEntityPeer implements RaftPeer {
  private static final int ENTITIES = 1000;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final AtomicInteger next = new AtomicInteger();
  private BenchSystem system;
  private List<EntityRef<EntityCounter.EntityCommand>> entities;

  @Override
  public void start(PeerOptions options) throws Exception {
    var seeds =
        options.numbers().stream()
            .map(peer -> BenchSystem.address(options.port(peer)).toString())
            .toList();
    system =
        BenchSystem.start(
            options,
            Map.of(
                "pekko.cluster.seed-nodes",
                seeds,
                "pekko-raft.sharding.replicas",
                options.peers(),
                "pekko-raft.sharding.groups",
                1),
            "pekko-raft-cluster.conf");
    var sharding = RaftSharding.get(system.actorSystem());
    sharding
        .init(Entity.of(EntityCounter.KEY, context -> new EntityCounter()))
        .toCompletableFuture()
        .get(1, TimeUnit.MINUTES);
    entities =
        IntStream.range(0, ENTITIES)
            .mapToObj(number -> sharding.entityRefFor(EntityCounter.KEY, "e" + number))
            .map(EntityRef::withDirectCallbacks)
            .toList();
  }

  @Override
  public boolean isLeader() {
    return system.leads(RaftSharding.groupName(0));
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    entity()
        .<EntityCounter.Count>ask(replyTo -> new EntityCounter.Add(command, replyTo), TIMEOUT)
        .whenComplete((count, failure) -> callback.completed(failure));
  }

  @Override
  public void read(Callback callback) {
    entity()
        .ask(EntityCounter.Get::new, TIMEOUT)
        .whenComplete((count, failure) -> callback.completed(failure));
  }

  private EntityRef<EntityCounter.EntityCommand> entity() {
    return entities.get(Math.floorMod(next.getAndIncrement(), ENTITIES));
  }
}
