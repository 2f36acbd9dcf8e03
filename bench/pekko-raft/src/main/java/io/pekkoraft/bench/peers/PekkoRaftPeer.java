package io.pekkoraft.bench.peers;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Pekko Raft between processes. With the system property {@code bench.groups}, there are several
 * groups, which take the requests in turn.
 */
public class PekkoRaftPeer implements RaftPeer {
  private static final int GROUPS = Integer.getInteger("bench.groups", 1);

  /** As in the other systems, commands are raw bytes and callbacks run on the leader's thread. */
  private static final boolean IS_TUNED = Boolean.getBoolean("bench.tuned");

  private final AtomicInteger next = new AtomicInteger();
  private RaftGroup[] groups;
  private BenchSystem system;
  private long recoveryNanos;

  @Override
  public void start(PeerOptions options) throws Exception {
    system = BenchSystem.start(options, Map.of(), "pekko-raft-node.conf");
    var nodes = new HashMap<PeerId, Address>();
    options.numbers().forEach(peer -> nodes.put(id(peer), BenchSystem.address(options.port(peer))));
    var settings = RaftSettings.create(system.actorSystem());
    var self = id(options.number());
    var began = System.nanoTime();
    groups =
        IntStream.rangeClosed(1, GROUPS)
            .mapToObj(number ->
                RaftGroup.spawn(
                    system.actorSystem(),
                    "group-" + number,
                    self,
                    nodes,
                    this::stateMachine,
                    settings))
            .map(group -> IS_TUNED ? group.withDirectCallbacks() : group)
            .toArray(RaftGroup[]::new);
    for (var group : groups) {
      while (isRecovering(group, self)) {
        TimeUnit.MILLISECONDS.sleep(10);
      }
    }
    recoveryNanos = System.nanoTime() - began;
  }

  StateMachine<?> stateMachine() {
    return new CommandCounter();
  }

  final ActorSystem<?> actorSystem() {
    return system.actorSystem();
  }

  private static PeerId id(int number) {
    return PeerId.of("p" + number);
  }

  private static boolean isRecovering(RaftGroup group, PeerId self) throws Exception {
    var status = group.admin().status(self).toCompletableFuture().get(1, TimeUnit.MINUTES);
    return status.isEmpty() || status.get().role() == Role.RECOVERING;
  }

  @Override
  public boolean isLeader() {
    return system.ledGroups() == GROUPS;
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    group()
        .propose(IS_TUNED ? new BytesCommand(command) : new CommandCounter.Add(command))
        .whenComplete((count, failure) -> callback.completed(failure));
  }

  @Override
  public void read(Callback callback) {
    group()
        .read(new CommandCounter.GetCount())
        .whenComplete((count, failure) -> callback.completed(failure));
  }

  final RaftGroup group() {
    return GROUPS == 1 ? groups[0] : groups[Math.floorMod(next.getAndIncrement(), GROUPS)];
  }

  @Override
  public long recoveryNanos() {
    return recoveryNanos;
  }
}
