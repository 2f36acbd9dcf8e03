package io.pekkoraft.tool.migration.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BatchType;
import com.datastax.oss.driver.api.core.uuid.Uuids;
import io.pekkoraft.Cassandra;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts and fills a Cassandra server, and runs {@code bench/migration/run} against it. */
class CassandraBenchmark {
  private static final int EVENTS_PER_ID = 10;

  private static final String SCHEMA =
      """
      CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
      CREATE TABLE bench.messages (%1$s, partition_nr bigint, timebucket text, tags set<text>,
        PRIMARY KEY ((persistence_id, partition_nr), sequence_nr, timestamp));
      CREATE TABLE bench.tag_views (%1$s, tag_name text, timebucket bigint, tag_pid_sequence_nr bigint,
        PRIMARY KEY ((tag_name, timebucket), timestamp, persistence_id, tag_pid_sequence_nr))
      """
          .formatted(
              """
              persistence_id text, sequence_nr bigint, timestamp timeuuid, writer_uuid text, ser_id int,
              ser_manifest text, event_manifest text, event blob, meta_ser_id int,
              meta_ser_manifest text, meta blob
              """);

  private static final String INSERT =
      """
      INSERT INTO bench.%s (persistence_id, sequence_nr, timestamp, event, writer_uuid, ser_id,
        ser_manifest, event_manifest, %s) VALUES (?, ?, ?, ?, 'bench-fill', 4, '', '', %s)
      """;

  @Test
  @DisplayName("ids with ten tagged events of 192 bytes are copied, and then 1 % more events")
  void fullAndFinalCopy(@TempDir Path directory) throws Exception {
    var ids = Integer.getInteger("migration.events", 100_000) / EVENTS_PER_ID;
    try (var server = Cassandra.start(directory, "-XX:TieredStopAtLevel=4", "-Xmx2g")) {
      try (var session = server.connect()) {
        for (var statement : SCHEMA.split(";")) {
          session.execute(statement);
        }
        append(session, ids);
      }
      var config = Files.writeString(directory.resolve("node.conf"), server.driverSettings());
      var classPath = System.getProperty("java.class.path");
      var grow =
          "java -cp '%s' %s %s %s"
              .formatted(classPath, getClass().getName(), server.port(), ids / 100);
      var run =
          new ProcessBuilder(
                  "bench/migration/run",
                  "--build=cassandra=" + classPath,
                  "--runs=" + Integer.getInteger("migration.runs", 3),
                  "--grow=" + grow,
                  "--",
                  "from-cassandra",
                  "--keyspace=bench",
                  "--config=" + config)
              .redirectErrorStream(true)
              .start();
      run.inputReader().lines().forEach(System.out::println);
      assertThat(run.waitFor()).isZero();
    }
  }

  /** Lets the source grow. The arguments are the server's port and a number of ids. */
  public static void main(String[] arguments) {
    try (var session = new Cassandra(Integer.parseInt(arguments[0]), Optional.empty()).connect()) {
      append(session, Integer.parseInt(arguments[1]));
    }
  }

  private static void append(CqlSession session, int ids) {
    var toJournal =
        session.prepare(
            INSERT.formatted("messages", "partition_nr, timebucket, tags", "0, '0', ?"));
    var toTagView =
        session.prepare(
            INSERT.formatted("tag_views", "tag_name, timebucket, tag_pid_sequence_nr", "?, 0, ?"));
    var count =
        "SELECT count(*) FROM bench.messages WHERE persistence_id = 'Cart|0' AND partition_nr = 0";
    var highest = session.execute(count).one().getLong(0);
    var random = new Random(highest);
    for (var i = 0; i < ids; i++) {
      var batch = BatchStatement.builder(BatchType.UNLOGGED);
      var id = "Cart|" + i;
      var tag = "carts-" + i % 4;
      for (var number = highest + 1; number <= highest + EVENTS_PER_ID; number++) {
        var time = Uuids.timeBased();
        var payload = ByteBuffer.allocate(192);
        random.nextBytes(payload.array());
        batch.addStatement(toJournal.bind(id, number, time, payload, Set.of(tag)));
        batch.addStatement(toTagView.bind(id, number, time, payload, tag, number));
      }
      session.execute(batch.build());
    }
  }
}
