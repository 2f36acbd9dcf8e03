package io.pekkoraft.guide;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.DiskMap;
import io.pekkoraft.DiskStateMachine;
import io.pekkoraft.DiskStore;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import java.nio.file.Path;
import java.util.List;
import metadata.RocksStore;

public final class Catalog extends DiskStateMachine {
  /** Replies whether the key is new. */
  public record Put(String key, String value) implements Command<Boolean>, CborSerializable {}

  public record FirstValues(String prefix, int limit)
      implements Query<List<String>>, CborSerializable {}

  @Override
  protected DiskStore open(Path directory) throws Exception {
    return new RocksStore(directory);
  }

  @Override
  public CommandHandler<DiskMap> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Put.class,
            (map, put) -> {
              var next = map.put(put.key().getBytes(UTF_8), put.value().getBytes(UTF_8));
              return Effect().persist(next).thenReply(next.size() > map.size());
            })
        .build();
  }

  @Override
  public QueryHandler<DiskMap> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(
            FirstValues.class,
            (map, query) ->
                map.entries(query.prefix().getBytes(UTF_8))
                    .limit(query.limit())
                    .map(entry -> new String(entry.getValue(), UTF_8))
                    .toList())
        .build();
  }
}
