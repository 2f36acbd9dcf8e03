package io.pekkoraft.tool.demo;

import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.tool.demo.IdempotentKeyValue.State;
import io.pekkoraft.tool.demo.KeyValue.Get;
import io.pekkoraft.tool.demo.KeyValue.IdempotentWrite;
import io.pekkoraft.tool.demo.KeyValue.KeyReused;
import io.pekkoraft.tool.demo.KeyValue.Put;
import io.pekkoraft.tool.demo.KeyValue.Remove;
import io.pekkoraft.tool.demo.KeyValue.Result;
import io.pekkoraft.tool.demo.KeyValue.Versioned;
import io.pekkoraft.tool.demo.KeyValue.Write;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalLong;
import org.apache.pekko.serialization.Serialization;
import org.pcollections.TreePMap;

/**
 * {@link KeyValue} with idempotency keys. A write that is sent again with the same idempotency key
 * is not executed again and returns the first result. Results are kept for the last {@link
 * IdempotencyCache#CAPACITY} writes that had an idempotency key.
 */
public final class IdempotentKeyValue extends StateMachine<State> {
  private final KeyValue keyValue = new KeyValue();

  /**
   * The replicated state.
   *
   * @param keys the values and their versions, by key
   * @param results the results of the most recent writes that had an idempotency key
   */
  public record State(TreePMap<String, Versioned> keys, IdempotencyCache results) {}

  @Override
  public State emptyState() {
    return new State(keyValue.emptyState(), IdempotencyCache.EMPTY);
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(IdempotentWrite.class, this::applyIdempotentWrite)
        .onCommand(
            Write.class,
            (context, state, write) ->
                toEffect(state, state.results(), apply(context, state, write)))
        .build();
  }

  @Override
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(Get.class, (state, get) -> KeyValue.get(state.keys(), get))
        .build();
  }

  private Effect<Result, TreePMap<String, Versioned>> apply(
      CommandContext context, State state, Write write) {
    return write instanceof Put put
        ? keyValue.put(context, state.keys(), put)
        : keyValue.remove(context, state.keys(), (Remove) write);
  }

  private Effect<Result, State> applyIdempotentWrite(
      CommandContext context, State state, IdempotentWrite idempotentWrite) {
    var earlierResult = state.results().get(idempotentWrite.idempotencyKey());
    if (earlierResult.isPresent()) {
      var isSameRequest = earlierResult.get().fingerprint().equals(idempotentWrite.fingerprint());
      return Effect().reply(isSameRequest ? earlierResult.get().result() : new KeyReused());
    }
    var effect = apply(context, state, idempotentWrite.command());
    var newResult =
        new IdempotencyCache.CachedResult(idempotentWrite.fingerprint(), effect.result());
    var results =
        state.results().plus(idempotentWrite.idempotencyKey(), newResult, context.index().value());
    return toEffect(state, results, effect);
  }

  private Effect<Result, State> toEffect(
      State state, IdempotencyCache results, Effect<Result, TreePMap<String, Versioned>> effect) {
    var unchanged = effect.newState().isEmpty() && results == state.results();
    return unchanged
        ? Effect().reply(effect.result())
        : Effect()
            .persist(new State(effect.newState().orElse(state.keys()), results))
            .thenReply(effect.result());
  }

  @Override
  public SnapshotFormat<State> snapshotFormat(Serialization serialization) {
    var keys = keyValue.snapshotFormat(serialization);
    return new SnapshotFormat<>() {
      @Override
      public void write(State state, OutputStream out) throws IOException {
        keys.write(state.keys(), out);
        var data = new DataOutputStream(out);
        state.results().write(data);
        data.flush();
      }

      @Override
      public OptionalLong digest(State state, long maxSize) throws IOException {
        return digestOfBytes(state, maxSize);
      }

      @Override
      public State read(InputStream in) throws IOException {
        return new State(keys.read(in), IdempotencyCache.read(new DataInputStream(in)));
      }
    };
  }
}
