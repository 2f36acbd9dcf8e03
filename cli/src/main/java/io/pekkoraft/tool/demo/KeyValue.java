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
 * The state machine of the key-value demo: a replicated map from strings to strings. Each command
 * returns the value that its key had before the command. A command that writes or removes a key
 * also publishes a {@link Change} to the subscribers that watch the store.
 *
 * <p>A key with a time to live has a timer whose name is the key. The timer is part of the group's
 * replicated state. When the timer fires, an {@link Expire} command removes the key.
 */
public final class KeyValue extends StateMachine<KeyValue.State> {
  /**
   * The maximum length of a key that has a time to live. The key is used as the name of a timer,
   * and timer names are limited to this length.
   */
  static final int MAX_EXPIRING_KEY_LENGTH = 1024;

  /**
   * The maximum length of a value that is included in a published {@link Change}. Longer values are
   * omitted, because a few of them would fill the buffer of recent changes from which all
   * subscribers are served.
   */
  static final int MAX_PUBLISHED_LENGTH = 64 * 1024;

  static final int KEYS_PER_PAGE = 1000;

  /**
   * Sets the value of a key.
   *
   * @param ttl the time after which the key is deleted unless it is written again, or empty if the
   *     key does not expire
   */
  public record Put(String key, String value, Optional<Duration> ttl)
      implements Command<Value>, CborSerializable {
    /** Creates a command that sets a value that does not expire. */
    public Put(String key, String value) {
      this(key, value, Optional.empty());
    }
  }

  /**
   * Sets the value of a key like {@link Put}, but only if the key's current value is {@code
   * expected}.
   */
  public record CompareAndSet(String key, String expected, String value, Optional<Duration> ttl)
      implements Command<Value>, CborSerializable {}

  /**
   * Deletes a key. If {@code expected} is present, the key is deleted only if it has that value.
   */
  public record Delete(String key, Optional<String> expected)
      implements Command<Value>, CborSerializable {}

  /**
   * Deletes a key whose time to live has passed. This is the command that the key's timer submits.
   */
  public record Expire(String key) implements Command<Value>, CborSerializable {}

  /** Reads the value of a key. */
  public record Get(String key) implements Query<Value>, CborSerializable {}

  /**
   * Lists one page of the keys that begin with {@code prefix}, in ascending order, starting at the
   * key {@code from} (inclusive).
   */
  public record ListKeys(String prefix, String from) implements Query<Keys>, CborSerializable {}

  /**
   * The value of a key, as commands and {@link Get} return it.
   *
   * @param text the value, or empty if the key does not exist
   */
  public record Value(Optional<String> text) implements CborSerializable {
    boolean is(String expected) {
      return text.equals(Optional.of(expected));
    }
  }

  /**
   * One page of the keys that {@link ListKeys} has found.
   *
   * @param next the first key of the next page, or empty if this is the last page
   */
  public record Keys(List<String> keys, Optional<String> next) implements CborSerializable {}

  /**
   * The notification that is published when a key is written, is deleted or expires.
   *
   * @param value the new value, or empty if the key was removed or the value is longer than {@code
   *     MAX_PUBLISHED_LENGTH}
   */
  public record Change(Kind kind, String key, Optional<String> value) implements CborSerializable {
    /** What has happened to the key. */
    public enum Kind {
      PUT,
      DELETE,
      EXPIRE
    }
  }

  /**
   * The state of the store, which maps each key to its value. The map is an immutable tree that
   * shares most of its nodes with the previous state, so a write does not copy the whole map.
   */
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

  /**
   * Returns the label that the dashboard (the demo's web page) shows for a command in the Raft log.
   * The label contains the key, but never the value.
   */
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
