package io.pekkoraft.bench.peers;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/** One of the ways in which an application reaches a group. */
sealed interface GroupCaller {
  ActorSystem<?> system();

  <R> CompletionStage<R> propose(Command<R> command);

  <R> CompletionStage<R> read(Query<R> query);

  /** Sends a measured command. */
  default void propose(Command<?> command, Requests.Callback callback) {
    propose(command).whenComplete(callback);
  }

  /** Sends a measured query. */
  default void read(Query<?> query, Requests.Callback callback) {
    read(query).whenComplete(callback);
  }

  default CompletableFuture<?> prepare(Command<?> command) {
    return propose(command).toCompletableFuture();
  }

  record ByGroup(ActorSystem<?> system, RaftGroup group) implements GroupCaller {
    @Override
    public <R> CompletionStage<R> propose(Command<R> command) {
      return group.propose(command);
    }

    @Override
    public <R> CompletionStage<R> read(Query<R> query) {
      return group.read(query);
    }
  }

  record ByClient(ActorSystem<?> system, RaftClient client) implements GroupCaller {
    @Override
    public <R> CompletionStage<R> propose(Command<R> command) {
      return client.propose(command);
    }

    @Override
    public <R> CompletionStage<R> read(Query<R> query) {
      return client.read(query);
    }
  }

  /** An actor receives each measured request, and its result with {@code pipeToSelf}. */
  record ByActor(ActorSystem<?> system, RaftGroup group, ActorRef<Message> actor)
      implements GroupCaller {
    sealed interface Message {}

    private record Request(Function<RaftGroup, CompletionStage<?>> call, Requests.Callback callback)
        implements Message {}

    private record Reply(
        @Nullable Object result, @Nullable Throwable failure, Requests.Callback callback)
        implements Message {}

    static ByActor spawn(ActorSystem<?> system, RaftGroup group, String name) {
      var direct = group.withDirectCallbacks(); // The callback of pipeToSelf never blocks.
      Behavior<Message> behavior =
          Behaviors.receive((context, message) -> receive(context, direct, message));
      // The guardian's dispatcher, because an actor of the application runs there.
      var props = Props.empty().withDispatcherFromConfig("pekko.actor.default-dispatcher");
      return new ByActor(system, group, system.systemActorOf(behavior, name, props));
    }

    private static Behavior<Message> receive(
        ActorContext<Message> context, RaftGroup group, Message message) {
      switch (message) {
        case Request(var call, var callback) ->
            context.pipeToSelf(
                call.apply(group), (result, failure) -> new Reply(result, failure, callback));
        case Reply(var result, var failure, var callback) -> callback.accept(result, failure);
      }
      return Behaviors.same();
    }

    @Override
    public <R> CompletionStage<R> propose(Command<R> command) {
      return group.propose(command);
    }

    @Override
    public void propose(Command<?> command, Requests.Callback callback) {
      actor.tell(new Request(direct -> direct.propose(command), callback));
    }

    @Override
    public <R> CompletionStage<R> read(Query<R> query) {
      return group.read(query);
    }

    @Override
    public void read(Query<?> query, Requests.Callback callback) {
      actor.tell(new Request(direct -> direct.read(query), callback));
    }
  }
}
