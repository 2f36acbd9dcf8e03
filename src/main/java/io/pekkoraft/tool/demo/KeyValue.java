package io.pekkoraft.tool.demo;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.util.Map;
import java.util.Optional;
import org.pcollections.TreePMap;

/** A replicated map of strings. Each request returns the value that its key had before. */
public final class KeyValue extends StateMachine<KeyValue.State> {
  /** Sets the value of a key. */
  public record Put(String key, String value) implements Command<Value>, CborSerializable {}

  /** Sets the value of a key only if its current value is {@code expected}. */
  public record CompareAndSet(String key, String expected, String value)
      implements Command<Value>, CborSerializable {}

  /** Reads the value of a key. */
  public record Get(String key) implements Query<Value>, CborSerializable {}

  /** The value of a key; empty if the key does not exist. */
  public record Value(Optional<String> text) implements CborSerializable {
    boolean is(String expected) {
      return text.equals(Optional.of(expected));
    }
  }

  /** The values by key. Successive states share most of their tree, so a write copies little. */
  public record State(Map<String, String> values) implements CborSerializable {
    Value valueOf(String key) {
      return new Value(Optional.ofNullable(values.get(key)));
    }

    State with(String key, String value) {
      var tree = values instanceof TreePMap<String, String> same ? same : TreePMap.from(values);
      return new State(tree.plus(key, value));
    }
  }

  @Override
  public State emptyState() {
    return new State(Map.of());
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Put.class, this::put)
        .onCommand(CompareAndSet.class, this::compareAndSet)
        .build();
  }

  @Override
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(Get.class, (state, get) -> state.valueOf(get.key()))
        .build();
  }

  private Effect<Value, State> put(State state, Put put) {
    return Effect().persist(state.with(put.key(), put.value())).thenReply(state.valueOf(put.key()));
  }

  private Effect<Value, State> compareAndSet(State state, CompareAndSet command) {
    var current = state.valueOf(command.key());
    return current.is(command.expected())
        ? put(state, new Put(command.key(), command.value()))
        : Effect().reply(current);
  }

  /** The label of a command on the dashboard. It shows the key, never the value. */
  static Optional<String> label(Object command) {
    if (command instanceof Put put) {
      return Optional.of("put " + put.key());
    }
    return command instanceof CompareAndSet set
        ? Optional.of("compare-and-set " + set.key())
        : Optional.empty();
  }
}
