package io.pekkoraft.tool.demo;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * A replicated map of strings. Each command returns the value that its key had before, and
 * publishes its {@link Change}. A key with a time to live has a timer of the same name.
 */
public final class KeyValue extends StateMachine<KeyValue.State> {
  /** The length of the longest key that can be the name of a timer. */
  static final int MAX_EXPIRING_KEY_LENGTH = 1024;

  /** Longer values are not published, because a few would fill the buffer of all watches. */
  static final int MAX_PUBLISHED_LENGTH = 64 * 1024;

  static final int KEYS_PER_PAGE = 1000;

  /**
   * Sets the value of a key.
   *
   * @param ttl the time after which the key is deleted, unless it is written again; empty for never
   */
  public record Put(String key, String value, Optional<Duration> ttl)
      implements Command<Value>, CborSerializable {
    /** Sets a value that does not expire. */
    public Put(String key, String value) {
      this(key, value, Optional.empty());
    }
  }

  /** Like {@link Put}, but only if the key's current value is {@code expected}. */
  public record CompareAndSet(String key, String expected, String value, Optional<Duration> ttl)
      implements Command<Value>, CborSerializable {}

  /** Deletes a key; if {@code expected} is present, only if the key has that value. */
  public record Delete(String key, Optional<String> expected)
      implements Command<Value>, CborSerializable {}

  /** The command of a key's timer. */
  public record Expire(String key) implements Command<Value>, CborSerializable {}

  /** Reads the value of a key. */
  public record Get(String key) implements Query<Value>, CborSerializable {}

  /** Lists the keys that begin with {@code prefix}, in order, from the key {@code from} on. */
  public record ListKeys(String prefix, String from) implements Query<Keys>, CborSerializable {}

  /** The value of a key; empty if the key does not exist. */
  public record Value(Optional<String> text) implements CborSerializable {
    boolean is(String expected) {
      return text.equals(Optional.of(expected));
    }
  }

  /**
   * A page of keys.
   *
   * @param next the first key of the next page; empty on the last page
   */
  public record Keys(List<String> keys, Optional<String> next) implements CborSerializable {}

  /**
   * A change of a key.
   *
   * @param value the new value; empty if there is none, or it is too long to be published
   */
  public record Change(Kind kind, String key, Optional<String> value) implements CborSerializable {
    /** What has happened to the key. */
    public enum Kind {
      PUT,
      DELETE,
      EXPIRE
    }
  }

  /** The values by key. Successive states share most of their tree, so a write copies little. */
  public record State(Map<String, String> values) implements CborSerializable {
    public State {
      values = values instanceof TreePMap ? values : TreePMap.from(values);
    }

    Value valueOf(String key) {
      return new Value(Optional.ofNullable(values.get(key)));
    }

    TreePMap<String, String> tree() {
      return (TreePMap<String, String>) values;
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
        .onCommand(Delete.class, this::delete)
        .onCommand(Expire.class, (state, expire) -> remove(state, expire.key(), Change.Kind.EXPIRE))
        .build();
  }

  @Override
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(Get.class, (state, get) -> state.valueOf(get.key()))
        .onQuery(ListKeys.class, KeyValue::list)
        .build();
  }

  private Effect<Value, State> put(State state, Put put) {
    var key = put.key();
    var published = Optional.of(put.value()).filter(text -> text.length() <= MAX_PUBLISHED_LENGTH);
    var written =
        Effect()
            .persist(new State(state.tree().plus(key, put.value())))
            .thenPublish(new Change(Change.Kind.PUT, key, published));
    return put.ttl()
        .map(ttl -> written.thenStartTimer(key, ttl, new Expire(key)))
        .orElseGet(() -> written.thenCancelTimer(key))
        .thenReply(state.valueOf(key));
  }

  private Effect<Value, State> compareAndSet(State state, CompareAndSet command) {
    var current = state.valueOf(command.key());
    return current.is(command.expected())
        ? put(state, new Put(command.key(), command.value(), command.ttl()))
        : Effect().reply(current);
  }

  private Effect<Value, State> delete(State state, Delete delete) {
    var current = state.valueOf(delete.key());
    return delete.expected().map(current::is).orElse(current.text().isPresent())
        ? remove(state, delete.key(), Change.Kind.DELETE)
        : Effect().reply(current);
  }

  private Effect<Value, State> remove(State state, String key, Change.Kind kind) {
    return Effect()
        .persist(new State(state.tree().minus(key)))
        .thenCancelTimer(key)
        .thenPublish(new Change(kind, key, Optional.empty()))
        .thenReply(state.valueOf(key));
  }

  private static Keys list(State state, ListKeys query) {
    var first = query.from().compareTo(query.prefix()) > 0 ? query.from() : query.prefix();
    var keys =
        state.tree().tailMap(first, true).keySet().stream()
            .takeWhile(key -> key.startsWith(query.prefix()))
            .limit(KEYS_PER_PAGE + 1)
            .toList();
    return new Keys(
        keys.stream().limit(KEYS_PER_PAGE).toList(), keys.stream().skip(KEYS_PER_PAGE).findFirst());
  }

  /** The label of a command on the dashboard. It shows the key, never the value. */
  static Optional<String> label(Object command) {
    if (command instanceof Put put) {
      return Optional.of("put " + put.key() + lifetime(put.ttl()));
    }
    if (command instanceof CompareAndSet set) {
      return Optional.of("compare-and-set " + set.key() + lifetime(set.ttl()));
    }
    return command instanceof Delete delete
        ? Optional.of("delete " + delete.key())
        : Optional.empty();
  }

  private static String lifetime(Optional<Duration> ttl) {
    return ttl.map(time -> " for " + time.toString().replace("PT", "").toLowerCase(Locale.ROOT))
        .orElse("");
  }
}
