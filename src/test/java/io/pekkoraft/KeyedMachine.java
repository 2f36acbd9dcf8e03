package io.pekkoraft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.util.List;

/** A state machine for tests that publishes a value for each key of a write, and counts writes. */
public final class KeyedMachine extends StateMachine<KeyedMachine.Writes> {
  public record Writes(long count) implements CborSerializable {}

  /**
   * Publishes a {@link Changed} for each key. The value of a key that ends in {@code !} has no
   * serializer, and that of a key that ends in {@code +} is too large.
   */
  public record Write(int id, List<String> keys) implements Command<Long>, CborSerializable {
    public static Write of(String... keys) {
      return new Write(0, List.of(keys));
    }
  }

  public record Changed(String key, String value) implements CborSerializable {}

  private record Unserializable() {}

  /** Returns an empty effect, for tests that publish values without a command. */
  public static Effect.Builder<Writes> noChange() {
    return new KeyedMachine().Effect().none();
  }

  @Override
  public Writes emptyState() {
    return new Writes(0);
  }

  @Override
  public CommandHandler<Writes> commandHandler() {
    return newCommandHandlerBuilder().onCommand(Write.class, this::onWrite).build();
  }

  private Effect<Long, Writes> onWrite(Writes before, Write write) {
    return publish(write, Effect().persist(new Writes(before.count() + 1)))
        .thenReply(before.count() + 1);
  }

  private static <S> Effect.Builder<S> publish(Write write, Effect.Builder<S> change) {
    var effect = change;
    for (var key : write.keys()) {
      var value = key.endsWith("+") ? "x".repeat(600_000) : "v" + write.id();
      effect =
          effect.thenPublish(
              key, key.endsWith("!") ? new Unserializable() : new Changed(key, value));
    }
    return effect;
  }

  /** Publishes the same values, and stores an entry on disk for each write. */
  public static final class OnDisk extends DiskStateMachine {
    @Override
    protected DiskStore open(Path directory) throws Exception {
      return new FileStore(directory);
    }

    @Override
    public CommandHandler<DiskMap> commandHandler() {
      return (context, map, command) -> {
        var key = Long.toString(map.size()).getBytes(UTF_8);
        return publish((Write) command, Effect().persist(map.put(key, key)))
            .thenReply(map.size() + 1);
      };
    }

    @Override
    public QueryHandler<DiskMap> queryHandler() {
      return (map, query) -> map.size();
    }
  }

  @Override
  public QueryHandler<Writes> queryHandler() {
    return (writes, query) -> writes.count();
  }
}
