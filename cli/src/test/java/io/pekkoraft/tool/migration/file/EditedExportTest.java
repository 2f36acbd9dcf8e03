package io.pekkoraft.tool.migration.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.recovery.export.ExportLine.Selection;
import io.pekkoraft.internal.recovery.export.Exporter;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.PipelineParts;
import io.pekkoraft.tool.migration.RowRules;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Edits an export, and checks which snapshots and payloads the import takes from it. The entities
 * "whole" and "trimmed" have the events 1 to 4, and snapshots at 2 and 3. Event 1 of "trimmed" is
 * deleted.
 */
@FullTier
class EditedExportTest {
  private static final String DEPOSIT =
      "{\"amount\":900,\"id\":1152921504606846977,\"rate\":0.12345678901234567891,\"fee\":7.90}";
  private static final String AFTER_JQ =
      "{\"amount\":9,\"id\":1152921504606847000,\"rate\":0.12345678901234568,\"fee\":7.9}";

  private final List<ObjectNode> lines = new ArrayList<>();
  private final List<String> report = new ArrayList<>();
  @TempDir private Path directory;
  @AutoClose private DiskTables scratch;

  @BeforeEach
  void export() throws IOException {
    scratch = PipelineParts.temporaryTables(directory.resolve("scratch"));
    var group =
        new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1000);
    for (var id : List.of("whole", "trimmed")) {
      for (var number = 1; number <= 4; number++) {
        var json = DEPOSIT.replace("900", "" + 450 * number);
        var payload = new Payload(31, "Deposit", Bytes.wrap(json.getBytes(UTF_8)));
        var event = new EventRecord(number, 5, "w", payload, "", Optional.empty(), Set.of());
        group.execute(new Append(id, number - 1, List.of(event)));
      }
      group.execute(new SaveSnapshot(id, TestEvents.snapshot(2, 1)));
      group.execute(new SaveSnapshot(id, TestEvents.snapshot(3, 1)));
    }
    group.execute(new DeleteEvents("trimmed", 1));
    var all = new Selection(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    Exporter.write(
        all,
        Instant.EPOCH,
        0,
        List.of(group),
        line -> lines.add(ExportFile.JSON.valueToTree(line)),
        _ -> {});
  }

  private ObjectNode line(String type, String id, long number) {
    return lines.stream()
        .filter(it ->
            it.get("type").asText().equals(type)
                && it.path("id").asText().equals(id)
                && it.path("sequenceNr").asLong() == number)
        .findFirst()
        .orElseThrow();
  }

  /** Edits a payload, and renames its {@code base64} to {@code original}. */
  private ObjectNode edit(String id, long number, String json) throws IOException {
    var payload = (ObjectNode) line("event", id, number).get("payload");
    payload.set("json", ExportFile.JSON.readTree(json));
    return payload.set("original", payload.remove("base64"));
  }

  private List<SourceRow> read(boolean acceptsEdits) throws IOException {
    lines.getLast().put("count", lines.size() - 2);
    var file =
        Files.write(
            directory.resolve("export.jsonl"), lines.stream().map(ObjectNode::toString).toList());
    var scan =
        PipelineParts.scan(
            new RowRules(new SourceFindings(report::add), false, false, false), scratch);
    var rows = new ArrayList<SourceRow>();
    new ExportSource(file, new ExportSource.Accepted(acceptsEdits, false)).read(scan, rows::add);
    PipelineParts.requireNoObstacles(scan.findings());
    return rows;
  }

  private List<String> snapshots() throws IOException {
    return read(true).stream()
        .filter(row -> row.item() instanceof EntityItem.Snapshot)
        .map(row -> row.id() + " " + row.item().number())
        .sorted()
        .toList();
  }

  private byte[] storedBytes(long number) throws IOException {
    var row =
        read(true).stream()
            .filter(it ->
                it.id().equals("whole")
                    && it.item() instanceof EntityItem.Event
                    && it.item().number() == number)
            .findFirst()
            .orElseThrow();
    return ((EntityItem.Event) row.item()).value().payload().bytes().toArray();
  }

  @Test
  @DisplayName("the snapshots from an edited event on are left out, even if their lines come first")
  void editedEvent() throws IOException {
    edit("whole", 3, "{}");
    var snapshot = line("snapshot", "whole", 3);
    lines.remove(snapshot);
    lines.add(lines.indexOf(line("event", "whole", 1)), snapshot);

    assertThatThrownBy(() -> read(false)).hasMessageContaining("Snapshot 3 of whole");
    assertThat(snapshots()).containsExactly("trimmed 2", "trimmed 3", "whole 2");

    ((ObjectNode) line("event", "whole", 1).get("payload")).put("base64", "e30=");
    assertThat(snapshots()).containsExactly("trimmed 2", "trimmed 3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"removed", "renumbered", "swapped", "rewritten"})
  @DisplayName("a change of an entity's history leaves out its snapshots, and no others")
  void changedHistory(String change) throws IOException {
    var second = line("event", "whole", 2);
    var third = line("event", "whole", 3);
    switch (change) {
      case "removed" -> {
        lines.remove(second);
        third.put("skipped", 1);
      }
      case "renumbered" -> {
        lines.remove(third);
        line("event", "whole", 4).put("sequenceNr", 3);
        line("entity", "whole", 0).put("highestSequenceNr", 3);
      }
      case "swapped" -> {
        lines.remove(third);
        lines.add(lines.indexOf(second), third.put("sequenceNr", 2));
        second.put("sequenceNr", 3);
      }
      default -> second.remove(List.of("origin", "offset"));
    }

    assertThat(snapshots()).containsExactly("trimmed 2", "trimmed 3");
  }

  @Test
  @DisplayName(
      "new ids and tags, a later edit and the removal of another entity keep the snapshots")
  void harmlessEdits() throws IOException {
    edit("trimmed", 4, "{}");
    line("event", "trimmed", 2).putArray("tags").add("audit");
    lines.removeIf(it -> it.path("id").asText().equals("whole"));
    lines.stream().filter(it -> it.has("id")).forEach(it -> it.put("id", "renamed"));

    assertThat(snapshots()).containsExactly("renamed 2", "renamed 3");
  }

  @Test
  @DisplayName("an outdated snapshot that also covers deleted events must be corrected")
  void neededSnapshot() throws IOException {
    edit("trimmed", 2, "{}");
    assertThatThrownBy(this::snapshots)
        .hasMessageContainingAll("delete that line's `origin`", "Snapshot 3 of trimmed");

    line("snapshot", "trimmed", 3).remove("origin");
    assertThat(snapshots()).containsExactly("trimmed 3", "whole 2", "whole 3");

    lines.removeAll(List.of(line("snapshot", "trimmed", 2), line("snapshot", "trimmed", 3)));
    assertThatThrownBy(this::snapshots)
        .hasMessageEndingWith("--accept-missing-snapshots.\n  trimmed");
  }

  @Test
  @DisplayName("removing the snapshots of an entity with deleted events needs a confirmation")
  void removedSnapshots() {
    lines.removeIf(it -> it.get("type").asText().equals("snapshot"));

    assertThatThrownBy(() -> read(true))
        .hasMessageEndingWith("--accept-missing-snapshots.\n  trimmed");
  }

  @Test
  @DisplayName("declaring events as deleted needs a confirmation if no snapshot includes them")
  void raisedDeletedTo() {
    lines.removeIf(it -> it.path("id").asText().equals("whole") && it.has("sequenceNr"));
    line("entity", "whole", 0).put("deletedTo", 4);

    assertThatThrownBy(() -> read(true))
        .hasMessageEndingWith("--accept-missing-snapshots.\n  whole");
  }

  @Test
  @DisplayName("in an export of 0.4.0, an edit drops snapshots, and a removed line is rejected")
  void snapshotsWithoutChecksums() throws IOException {
    for (var number : List.of(2, 3)) {
      line("snapshot", "whole", number).set("origin", line("entity", "whole", 0).get("origin"));
    }
    edit("whole", 3, "{}");
    assertThat(snapshots()).containsExactly("trimmed 2", "trimmed 3", "whole 2");

    lines.remove(line("event", "whole", 1));
    line("event", "whole", 2).put("skipped", 1);
    assertThatThrownBy(this::snapshots)
        .hasMessageContainingAll("export the data again", "Snapshot 2 of whole");
  }

  @Test
  @DisplayName("with the original bytes, the numbers that jq has rounded keep their digits")
  void exactNumbers() throws IOException {
    var payload = edit("whole", 2, AFTER_JQ);
    assertThat(storedBytes(2)).asString(UTF_8).isEqualTo(DEPOSIT.replace(":900", ":9"));

    var cbor = new ObjectMapper(new CBORFactory());
    var deposit = (ObjectNode) ExportFile.JSON.readTree(DEPOSIT);
    payload.put("serializerId", 33).put("original", cbor.writeValueAsBytes(deposit));
    assertThat(storedBytes(2)).isEqualTo(cbor.writeValueAsBytes(deposit.put("amount", 9)));

    payload.put("serializerId", 31);
    assertThatThrownBy(() -> read(true))
        .hasMessageContaining("`original` of a payload can't be read");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1152921504606847000",
        "-9007199254740992",
        "1e+19",
        "0.12345678901234568",
        "1234567.891234568",
        "0.1",
        "7.9",
        "5"
      })
  @DisplayName(
      "without the original bytes, every number is rejected, because rounding may not show")
  void roundedNumber(String number) throws IOException {
    edit("whole", 4, "{\"ids\":[" + number + "]}").remove("original");

    assertThatThrownBy(() -> read(true))
        .hasMessageContainingAll("Line ", "may have been rounded", "`base64` to `original`");
  }

  @ParameterizedTest
  @ValueSource(strings = {DEPOSIT, "[1798761600000123,9007199254740991,0.1,-2.50,0]"})
  @DisplayName("in a file from another journal, numbers that do not look rounded are stored as is")
  void unroundedNumbers(String json) throws IOException {
    lines.subList(1, lines.size() - 1).clear();
    lines.getFirst().remove(List.of("offset", "next"));
    var event = ExportFile.JSON.createObjectNode().put("type", "event").put("id", "whole");
    var payload = event.put("sequenceNr", 1).put("timestamp", 5).putObject("payload");
    payload.put("serializerId", 31).set("json", ExportFile.JSON.readTree(json));
    lines.add(1, event);

    assertThat(storedBytes(1)).asString(UTF_8).isEqualTo(json);
  }

  @Test
  @DisplayName("a payload without numbers needs no original bytes")
  void noNumbers() throws IOException {
    edit("whole", 4, "[\"1.50\",true]").remove("original");

    assertThat(storedBytes(4)).asString(UTF_8).isEqualTo("[\"1.50\",true]");
  }
}
