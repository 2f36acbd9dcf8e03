package io.pekkoraft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Duration;

/** Counters on disk. No command is idempotent, so a lost or repeated one changes a later result. */
public class DiskCounters extends DiskStateMachine {
  public record Add(String key, long amount) implements Command<Long>, CborSerializable {}

  /** Adds the amount now, and again when a timer fires. */
  public record AddTwice(String key, long amount, long delayMillis)
      implements Command<Long>, CborSerializable {}

  /** Deletes a counter, and returns its last value. */
  public record Take(String key, long id) implements Command<Long>, CborSerializable {}

  /** Changes a counter, and then throws. */
  public record Fail(String key, long id) implements Command<Long>, CborSerializable {}

  /** Stores the given number of counters under a prefix. */
  public record Fill(String prefix, int count) implements Command<Long>, CborSerializable {}

  public record Clear(long id) implements Command<Long>, CborSerializable {}

  public record Sum(String prefix) implements Query<Long>, CborSerializable {}

  @Override
  protected DiskStore open(Path directory) throws Exception {
    return new FileStore(directory);
  }

  protected long amountOf(Add add, int version) {
    return add.amount();
  }

  protected DiskMap cleared() {
    return emptyState();
  }

  @Override
  public CommandHandler<DiskMap> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Add.class,
            (context, map, add) ->
                Effect()
                    .persist(plus(map, add.key(), amountOf(add, context.version())))
                    .thenReply(valueOf(map, add.key())))
        .onCommand(
            AddTwice.class,
            (map, add) ->
                Effect()
                    .persist(plus(map, add.key(), add.amount()))
                    .thenStartTimer(
                        "t" + add.amount(),
                        Duration.ofMillis(add.delayMillis()),
                        new Add(add.key(), add.amount()))
                    .thenReply(valueOf(map, add.key())))
        .onCommand(
            Take.class,
            (map, take) ->
                Effect().persist(map.remove(bytes(take.key()))).thenReply(valueOf(map, take.key())))
        .onCommand(
            Fail.class,
            (map, fail) -> {
              throw new IllegalArgumentException("failed at " + plus(map, fail.key(), 1).size());
            })
        .onCommand(Fill.class, this::fill)
        .onCommand(Clear.class, (map, _) -> Effect().persist(cleared()).thenReply(map.size()))
        .build();
  }

  private Effect<Long, DiskMap> fill(DiskMap map, Fill fill) {
    var filled = map;
    for (var i = 0; i < fill.count(); i++) {
      filled = plus(filled, fill.prefix() + i, 1);
    }
    return Effect().persist(filled).thenReply(filled.size());
  }

  @Override
  public QueryHandler<DiskMap> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(
            Sum.class,
            (map, sum) ->
                map.entries(bytes(sum.prefix())).mapToLong(it -> parse(it.getValue())).sum())
        .build();
  }

  private static DiskMap plus(DiskMap map, String key, long amount) {
    return map.put(bytes(key), bytes("" + (valueOf(map, key) + amount)));
  }

  private static long valueOf(DiskMap map, String key) {
    return map.get(bytes(key)).map(DiskCounters::parse).orElse(0L);
  }

  private static long parse(byte[] value) {
    return Long.parseLong(new String(value, UTF_8));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
