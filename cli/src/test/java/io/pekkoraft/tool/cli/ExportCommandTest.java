package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.Programs;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.tool.cli.Shell.Outcome;
import io.pekkoraft.tool.migration.file.ReadablePayload;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests {@code ctl export} on a store with four event groups on three nodes. The tests share the
 * store, so the test that makes the store large runs last.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
@FullTier
class ExportCommandTest {
  private static final String TOKEN = "0123456789abcdef0123";
  private static final int GROUPS = 4;
  private static final String SETTINGS =
      """
      pekko-raft { event-store.groups = %s, http.admin-token = "%s" }
      pekko.actor {
        serializers.gzip = org.apache.pekko.serialization.jackson.JacksonJsonSerializer
        serializers.lz4 = org.apache.pekko.serialization.jackson.JacksonCborSerializer
        serialization-identifiers { gzip = 9001, lz4 = 9002 }
      }
      pekko.serialization.jackson {
        gzip.compression { algorithm = gzip, compress-larger-than = 0 }
        lz4.compression { algorithm = lz4, compress-larger-than = 0 }
      }
      """;
  private static final ObjectMapper JSON =
      new ObjectMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder().maxStringLength(1 << 30).build())
              .build());

  @AutoClose private ClusterNodes nodes;
  private ActorSystem<Void> system;
  private int port;

  record Received(int units, String note) implements CborSerializable {}

  record Sold(int units) implements CborSerializable {}

  record Total(String product, long units) implements CborSerializable {}

  record Awkward(long count, BigDecimal price, double ratio, byte[] image, String text)
      implements CborSerializable {}

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    nodes = new ClusterNodes(directory, SETTINGS.formatted(GROUPS, TOKEN));
    nodes.startThree();
    nodes.initAll();
    system = nodes.system("n1");
    port = await(RaftManagement.bind(system, "127.0.0.1", 0)).localAddress().getPort();
  }

  private Outcome tool(String... arguments) {
    return Shell.run(arguments, "-e", "http://127.0.0.1:" + port, "--token", TOKEN);
  }

  private List<JsonNode> export(String options) throws IOException {
    var output = tool(("ctl export " + options).split(" ")).exits(ExitCode.OK).outBytes();
    var lines = JSON.readerFor(JsonNode.class).<JsonNode>readValues(output).readAll();
    assertThat(lines.get(lines.size() - 1).get("count").asInt()).isEqualTo(lines.size() - 2);
    return lines;
  }

  private <R> CompletionStage<R> ask(IdRequest<R> request) {
    return JournalNode.get(system).client().ask(request, Duration.ofSeconds(60));
  }

  private Payload payload(Object value) {
    return new PayloadCodec(system).encodeAsync(value).join();
  }

  private CompletionStage<?> persist(String id, int number, Object event, String tag) {
    var time = Instant.parse("2027-01-03T09:00:00Z").plus(Duration.ofDays(number)).toEpochMilli();
    var record =
        new EventRecord(number, time, "w", payload(event), "", Optional.empty(), Set.of(tag));
    return ask(new Append(id, number - 1, List.of(record)));
  }

  @Test
  @Order(1)
  @DisplayName("the commands of the guide print what it shows, with the real jq and DuckDB")
  void guide(@TempDir Path directory) throws Exception {
    Programs.require("jq", "jq");
    Programs.requireFromConda("duckdb-cli", "duckdb");
    await(persist("Product|tea", 1, new Received(10, "first delivery"), "product-0"));
    await(persist("Product|tea", 2, new Sold(3), "product-0"));
    await(persist("Product|tea", 3, new Sold(4), "product-0"));
    await(persist("Product|cocoa", 1, new Received(5, ""), "product-1"));
    await(persist("Product|cocoa", 2, new Sold(2), "product-1"));
    await(ask(TestRows.register("sales", TestRows.INDEXES)));
    var row =
        new RowChange(TestRows.key("tea"), Optional.of(payload(new Total("tea", 7))), List.of());
    await(ask(TestRows.commit("sales", row)));

    PageScripts.runSection(Path.of("docs/journal/export.md"), "Export", directory, this::tool);
    PageScripts.run(Path.of("cli/src/test/resources/examples/export.txt"), directory, this::tool);

    var file = directory.resolve("shop.jsonl");
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(tool("ctl", "export", file.toString()).exits(ExitCode.FAILED).err())
        .contains("exists");
  }

  @ParameterizedTest
  @ValueSource(ints = {31, 33, 47005, 9001, 9002})
  @DisplayName("JSON, CBOR, gzip and LZ4 are readable with all digits, under any serializer id")
  void readable(int id) {
    var value =
        new Awkward(Long.MAX_VALUE, new BigDecimal("0.10"), Double.NaN, new byte[] {1}, "ä\n😀");
    var bytes = SerializationExtension.get(system).serializerByIdentity().apply(id).toBinary(value);

    assertThat(ReadablePayload.of(id, "", bytes))
        .contains(
            """
            {"count":9223372036854775807,"price":0.10,"ratio":"NaN","image":"AQ==","text":"ä\\n😀"}\
            """);
    assertThat(ReadablePayload.of(id, "", Arrays.copyOf(bytes, bytes.length - 1))).isEmpty();
  }

  @Test
  @DisplayName("an offset is readable as a string, and bytes that only begin like JSON are not")
  void otherPayloads() {
    var offset = payload(new Sequence(7));
    assertThat(
            ReadablePayload.of(offset.serializerId(), offset.manifest(), offset.bytes().toArray()))
        .contains("\"7\"");
    for (var text : List.of("", " ", "{}{}", "{x")) {
      assertThat(ReadablePayload.of(31, "", text.getBytes(UTF_8))).isEmpty();
    }
  }

  /** Writes 0, 1, 2 and so on, each to the next group, and each after the reply to the last. */
  private CompletionStage<Void> countUp(AtomicInteger written, AtomicBoolean isStopped) {
    var next = written.get();
    var id = TestEvents.idInGroup("Chain", next % GROUPS, GROUPS);
    return persist(id, 1 + next / GROUPS, "" + next, "chain")
        .thenComposeAsync(done -> {
          written.incrementAndGet();
          return isStopped.get()
              ? CompletableFuture.completedStage(null)
              : countUp(written, isStopped);
        });
  }

  private static List<Integer> chainIn(List<JsonNode> lines) {
    return lines.stream()
        .filter(line -> line.at("/tags/0").asText().equals("chain"))
        .map(line -> line.at("/payload/json").asInt())
        .sorted()
        .toList();
  }

  private static List<Integer> numbersBelow(int end) {
    return IntStream.range(0, end).boxed().toList();
  }

  @Test
  @DisplayName("under writes, each export shows one instant, and increments have each event once")
  void underWrites() throws Exception {
    var written = new AtomicInteger();
    var isStopped = new AtomicBoolean();
    var writer = countUp(written, isStopped);
    var increments = new ArrayList<JsonNode>();
    var next = "0";
    try {
      for (var round = 0; round < 3; round++) {
        var acknowledged = written.get() + GROUPS;
        awaitUntil(() -> written.get() >= acknowledged);
        var all = chainIn(export(""));
        assertThat(all)
            .isEqualTo(numbersBelow(all.size()))
            .hasSizeGreaterThanOrEqualTo(acknowledged);

        var increment = export("--after " + next);
        next = increment.get(0).get("next").textValue();
        increments.addAll(increment);
        assertThat(chainIn(increments)).hasSizeGreaterThanOrEqualTo(acknowledged);
      }
    } finally {
      isStopped.set(true);
    }
    await(writer);
    increments.addAll(export("--after " + next));
    assertThat(chainIn(increments)).isEqualTo(numbersBelow(written.get()));
  }

  @Test
  @DisplayName("an export needs the token, and is audited, as is a backup")
  void access() throws Exception {
    var log = (Logger) LoggerFactory.getLogger("io.pekkoraft.audit");
    var level = log.getLevel();
    var audit = new ListAppender<ILoggingEvent>();
    audit.start();
    log.addAppender(audit);
    log.setLevel(Level.INFO);
    try {
      post("/raft/export/offset", "wrong").is(401);
      post("/raft/export/files", "wrong").is(401);
      post("/raft/backup", "wrong").is(401);
      assertThat(export("--prefix a&b+|ä --after 0").get(0).get("partial"))
          .hasToString("{\"namespace\":\"\",\"prefix\":\"a&b+|ä\",\"after\":\"0\"}");
    } finally {
      log.detachAppender(audit);
      log.setLevel(level);
    }
    assertThat(audit.list.toString())
        .containsSubsequence(
            "/raft/export/files", "401", "/raft/backup", "/raft/export/files", "200");
  }

  private HttpTestClient.Response post(String path, String token) {
    return new HttpTestClient(port)
        .send("POST", path, BodyPublishers.noBody(), "X-Admin-Token", token);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--after=-1", "--namespace=a:b"})
  @DisplayName("an invalid selection is refused")
  void invalid(String option) {
    tool("ctl", "export", option).exits(ExitCode.FAILED);
  }

  @Test
  @DisplayName("an offset of another history is refused, because the increment would miss events")
  void foreignOffset(@TempDir Path directory) {
    var outcome = tool("ctl", "export", "--after", "" + (1L << 62), directory + "/a");
    assertThat(outcome.exits(ExitCode.FAILED).err()).contains("Begin again with --after 0");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("an export that breaks off leaves no file, and its output does not end as JSON")
  void brokenOff(@TempDir Path directory) throws Exception {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var isOffset = exchange.getRequestURI().getPath().endsWith("offset");
          exchange
              .getResponseHeaders()
              .add("Content-Type", isOffset ? "application/json" : BackupNode.MEDIA_TYPE);
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write((isOffset ? "{\"next\":1}" : "").getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    try {
      String[] export = {
        "ctl",
        "export",
        "--scratch-dir=" + directory,
        "-e",
        "http://127.0.0.1:" + server.getAddress().getPort()
      };
      assertThat(Shell.run(export).exits(ExitCode.FAILED).out())
          .isEqualTo("The export has failed, and is incomplete.\n");
      Shell.run(export, directory + "/a").exits(ExitCode.FAILED);
      assertThat(directory).isEmptyDirectory();
    } finally {
      server.stop(0);
    }
  }

  @Test
  @DisplayName("an export leaves nothing in its scratch directory, and does not count as a backup")
  void leavesNothing(@TempDir Path directory) throws Exception {
    export("--scratch-dir " + directory);

    assertThat(directory).isEmptyDirectory();
    assertThat(BackupNode.get(system).last()).isEmpty();
  }

  @Test
  @Order(Integer.MAX_VALUE)
  @DisplayName("a large payload arrives whole")
  void large() throws Exception {
    var text = "0123456789".repeat(1_500_001); // In Base64, more than Jackson reads by default.
    var payload = new Payload(31, "M", TestRows.utf8('"' + text + '"'));
    await(ask(new SaveSnapshot("large", new SnapshotRecord(1, 1, payload))));

    var exported = export("--prefix large").get(2).get("payload");
    assertThat(text.equals(exported.get("json").asText())).isTrue();
    assertThat(Bytes.wrap(exported.get("base64").binaryValue())).isEqualTo(payload.bytes());
  }
}
