package io.pekkoraft.internal.recovery.export;

import static io.pekkoraft.internal.store.TestEvents.MAX_BATCH_BYTES;
import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.payload;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static java.util.Optional.empty;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.recovery.export.ExportLine.Selection;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.GroupContent;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.OffsetGaps;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which lines an export (a JSON Lines file with the data of the event store) contains for an
 * event group, and the format of these lines.
 */
class ExportLinesTest {
  private static final Selection ALL = new Selection(empty(), empty(), empty(), empty());

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, MAX_BATCH_BYTES, () -> 1000);

  private static List<JsonNode> export(ReadHandle handle, Selection selection, long next) {
    var json = LineJson.builder().build();
    var lines = new ArrayList<JsonNode>();
    new ExportLines(selection, next, line -> lines.add(json.valueToTree(line)))
        .write(Instant.EPOCH, () -> Stream.of(new GroupContent(handle)), share -> {});
    return lines;
  }

  private List<JsonNode> export() {
    return export(group, ALL, lastOffset());
  }

  private long lastOffset() {
    return new GroupContent(group).lastOffset();
  }

  /** The type, namespace, id and number of each line between header and end. */
  private List<String> names(Selection selection, long next) {
    var lines = export(group, selection, next);
    return lines.subList(1, lines.size() - 1).stream()
        .map(line ->
            Stream.of("type", "namespace", "id", "sequenceNr")
                .map(line::path)
                .map(JsonNode::asText))
        .map(words -> String.join(" ", words.filter(word -> !word.isEmpty()).toList()))
        .toList();
  }

  /** Writes only the first batch of a request. */
  private void begin(EventRequest<?> request) {
    var change = new MutationBuilder(lastOffset(), request.slice(), 1000, MAX_BATCH_BYTES);
    TestEvents.decideSome(List.of(request), group).get(0).decision().applyTo(change);
    group.write(change.finish().get(0));
  }

  @Test
  @DisplayName("each kind of line keeps its format, and the guide names all its fields")
  void format() throws Exception {
    group.execute(append("Cart|1", 1, 1));
    group.execute(new Append("Cart|1", 1, List.of(event(5, "w", 2))));
    group.execute(new DeleteEvents("Cart|1", 2));
    group.execute(new SaveSnapshot("Cart|1", snapshot(0, 1)));
    group.execute(new SaveSnapshot("Cart|1", snapshot(5, 2)));
    group.execute(new SaveState("@b:kept", state(1, 9, 2)));
    group.execute(new SaveState("gone", state(1, 9, 2)));
    group.execute(new DeleteEntity("gone", 0));
    group.execute(TestRows.register("carts", TestRows.INDEXES));
    group.execute(TestRows.commit("carts", TestRows.put("1", "open", "key")));
    group.execute(new SetPaused("carts", empty(), true, 0));
    var offset = StoredOffset.initial("k", false).next(0, Optional.of(payload(1)));
    group.execute(new Commit("never-started", 0, List.of(offset), empty()));
    group.write(OffsetGaps.refusal(Long.MAX_VALUE));

    var lines = export();

    assertThat(lines)
        .map(JsonNode::toString)
        .isEqualTo(Files.readAllLines(Path.of("journal/src/test/resources/export.jsonl")));
    var guide = Files.readString(Path.of("docs/journal/export.md"));
    for (var line : lines) {
      var row = "| `" + line.get("type").asText() + "` |";
      line.fieldNames().forEachRemaining(name -> assertThat(guide).contains(row, "`" + name + "`"));
    }
  }

  @Test
  @DisplayName("an export is the same before and after a sweep, also in its deletion marks")
  void unswept() {
    group.execute(append("a", 1, 3000));
    var last = new EventRecord(3001, 7, "w", payload(1), "", empty(), Set.of("only here"));
    group.execute(new Append("a", 3000, List.of(last)));
    group.execute(new SaveSnapshot("a", snapshot(3001, 1)));
    begin(new DeleteEntity("a", 3001));
    var before = export();

    group.execute(new Sweep("a"));

    var after = export();
    assertThat(before.subList(1, before.size())).isEqualTo(after.subList(1, after.size()));
  }

  @Test
  @DisplayName("an unfinished write and the rows of a cleared view are left out")
  void hidden() {
    group.execute(append("a", 1, 1));
    begin(append("a", 2, 3000));
    for (var view : List.of("dropped", "rebuilt")) {
      group.execute(TestRows.register(view, TestRows.INDEXES));
      group.execute(TestRows.commit(view, TestRows.put("1", "old")));
      begin(new Clear(view, 0, view.equals("dropped")));
    }

    assertThat(names(ALL, 0)).containsExactly("entity a", "event a 1", "projection");
  }

  @Test
  @DisplayName("a missing event fails the export")
  void missing() {
    group.execute(append("a", 1, 3));
    var keys = new ArrayList<byte[]>();
    group.scan(new byte[] {'e'}, new byte[] {'f'}, (key, value) -> keys.add(key));
    group.write(Mutations.builder().delete(keys.get(1)).build());

    assertThatThrownBy(this::export).hasMessageContaining("vent 2");
  }

  @Test
  @DisplayName("a prefix and a tag select within one namespace")
  void selection() {
    Stream.of("x", "@b:x", "@:@b:x").forEach(id -> group.execute(append(id, 1, 1)));
    group.execute(new SaveState("x", state(1, 9, 2)));

    assertThat(names(new Selection(empty(), Optional.of("x"), empty(), empty()), 0))
        .containsExactly("entity x", "event x 1", "state x");
    assertThat(names(new Selection(empty(), Optional.of("@"), empty(), empty()), 0))
        .containsExactly("entity @b:x", "event @b:x 1");
    assertThat(names(new Selection(Optional.of("b"), empty(), Optional.of("a"), empty()), 0))
        .containsExactly("event b x 1");
    assertThat(names(new Selection(empty(), empty(), Optional.of("t"), empty()), 0))
        .containsExactly("state x");
  }

  @Test
  @DisplayName("an increment leaves an event beyond its end to the next one, but not a state")
  void increment() {
    group.execute(new SaveState("old", state(1, 9, 2)));
    group.execute(append("a", 1, 1));
    var after = new Selection(empty(), empty(), empty(), Optional.of(lastOffset()));
    group.execute(append("a", 2, 2));
    var next = lastOffset();
    group.execute(append("a", 3, 3));
    group.execute(new SaveState("a", state(1, 9, 2)));

    assertThat(names(after, next)).containsExactly("event a 2", "state a");
  }

  @Test
  @DisplayName("an increment finds an imported event whose successor has a lower offset")
  void incrementOfUnorderedOffsets() {
    var events = List.of(event(1, "w", 1), event(2, "w", 1));
    group.execute(Append.imported("a", events, List.of(9L, 5L)));
    var after = new Selection(empty(), empty(), empty(), Optional.of(7L));

    assertThat(names(after, lastOffset())).containsExactly("event a 1");
  }
}
