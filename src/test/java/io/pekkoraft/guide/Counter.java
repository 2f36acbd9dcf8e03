package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.RaftGroup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** A replicated sum. */
public class Counter extends StateMachine<Counter.Sum> {
  record Sum(long value) implements CborSerializable {}

  record Add(long amount) implements Command<Long>, CborSerializable {}

  record Get() implements Query<Long>, CborSerializable {}

  @Override
  public Sum emptyState() {
    return new Sum(0);
  }

  @Override
  public CommandHandler<Sum> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Add.class,
            (sum, add) -> {
              var next = new Sum(sum.value() + add.amount());
              return Effect().persist(next).thenReply(next.value());
            })
        .build();
  }

  @Override
  public QueryHandler<Sum> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Get.class, (sum, get) -> sum.value()).build();
  }

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "example");
    var counter = RaftGroup.spawn(system, "counter", PeerId.setOf("p1", "p2", "p3"), Counter::new);
    counter
        .propose(new Add(42)) // completes when a quorum has the command on disk
        .thenCompose(sum -> counter.read(new Get())) // sees all acknowledged writes
        .whenComplete((sum, failure) -> {
          System.out.println(failure == null ? "The sum is " + sum : failure);
          system.terminate();
        });
  }
}
