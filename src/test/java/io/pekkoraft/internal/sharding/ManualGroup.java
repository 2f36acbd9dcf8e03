package io.pekkoraft.internal.sharding;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.Term;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.sharding.EntityVersion;
import java.util.ArrayList;
import java.util.List;

/**
 * A fake Raft group for entity processors. It queues their requests, and applies and answers a
 * request only when the test calls {@link #answerNext} or {@link #answerAll}.
 */
final class ManualGroup implements EntityProcessor.GroupClient {
  private final EntityStateMachine machine = new EntityStateMachine();
  private final List<Request> requests = new ArrayList<>();
  private EntityTable entityTable = machine.emptyState();

  record Request(EntityProcessor<?, ?, ?> processor, long number, GroupCommand command) {
    void answered(GroupResult result) {
      processor.recordResult(number, result, null);
      processor.proceed();
    }

    void failed(Throwable failure) {
      processor.recordResult(number, null, failure);
      processor.proceed();
    }
  }

  @Override
  public void write(EntityProcessor<?, ?, ?> processor, long request, Write write) {
    requests.add(new Request(processor, request, write));
  }

  @Override
  public void read(
      EntityProcessor<?, ?, ?> processor, long request, Query<? extends GroupResult> query) {
    requests.add(new Request(processor, request, (GroupCommand) query));
  }

  @Override
  public void report(GroupCommand.SetAside setAside) {
    apply(setAside);
  }

  /**
   * The requests without a reply, oldest first. A test may remove a request from this list to
   * simulate its loss, or to answer it out of order.
   */
  List<Request> requests() {
    return requests;
  }

  EntityVersion version(String entityId) {
    return entityTable.find(entityId).version();
  }

  GroupResult apply(GroupCommand command) {
    if (command instanceof Query<?> query) {
      return (GroupResult) machine.queryHandler().answer(entityTable, query);
    }
    var context = new CommandContext(LogIndex.of(1), Term.of(1));
    var effect = machine.commandHandler().handle(context, entityTable, (Command<?>) command);
    entityTable = effect.newState().orElse(entityTable);
    return (GroupResult) effect.result();
  }

  /** Applies the oldest request and replies to it. */
  GroupResult answerNext() {
    var next = requests.remove(0);
    var result = apply(next.command());
    next.answered(result);
    return result;
  }

  void answerAll() {
    while (!requests.isEmpty()) {
      answerNext();
    }
  }

  /** Replies to the oldest request with an error, without applying it. */
  void failNext(Throwable failure) {
    requests.remove(0).failed(failure);
  }
}
