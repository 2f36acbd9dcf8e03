package io.pekkoraft.testkit;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.rules.apply.NonBlockingStateMachine;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.Serialization;

/**
 * Wraps the state machine of an event group's replica, and reports each batch of writes that the
 * replica accepts to the {@link CommitOracle}.
 */
final class ObservedReplica extends MovableStateMachine<Fence> implements NonBlockingStateMachine {
  private final ReplicaStateMachine machine = new ReplicaStateMachine();
  private final CommitOracle oracle;
  private int number;

  ObservedReplica(CommitOracle oracle) {
    this.oracle = oracle;
  }

  @Override
  public Optional<DiskState> attach(ActorSystem<?> system, String group, PeerId peer) {
    number = GroupLayout.numberIn(group, Placement.GROUP_PREFIX).orElseThrow();
    return machine.attach(system, group, peer);
  }

  @Override
  public CommandHandler<Fence> commandHandler() {
    var handler = machine.commandHandler();
    return (context, fence, command) -> {
      if (command instanceof Batch batch
          && batch.epoch() == fence.epoch()
          && batch.number() == fence.lastBatch() + 1) {
        oracle.applied(number, new LogPosition(context.term(), context.index()), batch);
      }
      return handler.handle(context, fence, command);
    };
  }

  @Override
  public void erase(ActorSystem<?> system, String group, PeerId peer) {
    machine.erase(system, group, peer);
  }

  @Override
  public Fence reassignTo(GroupId group) {
    return machine.reassignTo(group);
  }

  @Override
  public Fence emptyState() {
    return machine.emptyState();
  }

  @Override
  public QueryHandler<Fence> queryHandler() {
    return machine.queryHandler();
  }

  @Override
  public SnapshotFormat<Fence> snapshotFormat(Serialization serialization) {
    return machine.snapshotFormat(serialization);
  }
}
