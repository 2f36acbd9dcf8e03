package io.pekkoraft.bench.peers;

import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.stream.Collectors;

/** Pekko Raft with all peers of the group in this process, and without a network. */
public final class PekkoRaftOneJvmPeer implements RaftPeer {
  private BenchSystem system;
  private RaftGroup group;

  public PekkoRaftOneJvmPeer() {}

  /** Only sends requests, to a group of {@link CommandCounter}s that runs already. */
  public PekkoRaftOneJvmPeer(RaftGroup group) {
    this.group = group;
  }

  @Override
  public void start(PeerOptions options) {
    system = BenchSystem.startAlone(options);
    var ids = options.numbers().stream().map(peer -> PeerId.of("p" + peer));
    group =
        RaftGroup.spawn(
                system.actorSystem(), "group", ids.collect(Collectors.toSet()), CommandCounter::new)
            .withDirectCallbacks();
  }

  @Override
  public boolean isLeader() {
    return system.ledGroups() == 1;
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    group
        .propose(new BytesCommand(command))
        .whenComplete((count, failure) -> callback.completed(failure));
  }

  @Override
  public void read(Callback callback) {
    group
        .read(new CommandCounter.GetCount())
        .whenComplete((count, failure) -> callback.completed(failure));
  }
}
