package io.pekkoraft.tool.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Postgres;
import io.pekkoraft.tool.cli.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Prints how long the command takes as a process, with the default settings of one node. */
class ImportBenchmark {
  private static final int IDS = Integer.getInteger("migration.events", 1_000_000) / 10;
  private static final String EQUAL =
      "Both sides are equal. Persistence ids: " + IDS + ", events: ";

  /** Events of 192 bytes with one tag, inserted without the slow check of the foreign key. */
  private static final String EVENTS =
      """
      SET session_replication_role = replica;
      WITH added AS (
        INSERT INTO event_journal (persistence_id, sequence_number, writer, write_timestamp,
          adapter_manifest, event_ser_id, event_ser_manifest, event_payload)
        SELECT 'Cart|' || i, n, 'w', 1000 + n, '', 4, '', convert_to(repeat(md5(i || '-' || n), 6), 'UTF8')
        FROM generate_series(%s) n, generate_series(1, %d) i RETURNING ordering)
      INSERT INTO event_tag SELECT ordering, 'carts-' || mod(ordering, 4) FROM added;
      VACUUM ANALYZE
      """;

  @Test
  @DisplayName("ids with ten events each are copied, and then twice 1 % more events")
  void fullAndFinalCopy(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("node.conf"), "");
    try (var postgres = Postgres.start()) {
      postgres.jdbcPlugins();
      postgres.execute(EVENTS.formatted("1, 10", IDS));
      var asking = start(directory, postgres, "--ask");
      var full = secondsUntil(asking, "Copied so far.");
      postgres.execute(EVENTS.formatted("11, 20", IDS / 100));
      asking.outputWriter().append("stopped\n").close();
      var warm = secondsUntil(asking, EQUAL + (IDS * 101 / 10));
      assertThat(asking.waitFor()).isZero();

      postgres.execute(EVENTS.formatted("21, 30", IDS / 100));
      var restarted = start(directory, postgres);
      var cold = secondsUntil(restarted, EQUAL + (IDS * 102 / 10));
      assertThat(restarted.waitFor()).isZero();
      System.out.printf(
          "Full copy: %.1f s. Final copy: %.1f s with --ask, %.1f s in a new process.%n",
          full, warm, cold);
    }
  }

  private static Process start(Path directory, Postgres postgres, String... options)
      throws IOException {
    var builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx512m",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            "migrate",
            "from-jdbc",
            "--no-cluster",
            "--config=" + directory.resolve("node.conf"),
            "--data=" + directory.resolve("data"),
            "--url=" + postgres.url());
    builder.command().addAll(List.of(options));
    return builder.redirectErrorStream(true).start();
  }

  private static double secondsUntil(Process process, String result) {
    var start = System.nanoTime();
    assertThat(
            process
                .inputReader()
                .lines()
                .peek(System.out::println)
                .filter(line -> line.contains("Persistence ids"))
                .findFirst()
                .orElse(""))
        .contains(result);
    var seconds = (System.nanoTime() - start) / 1e9;
    System.out.printf("That took %.1f s.%n", seconds);
    return seconds;
  }
}
